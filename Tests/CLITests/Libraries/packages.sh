#!/usr/bin/env bash
# tier: slow
# needs: go javac mvn newest-node
# A new service outside the checkout installs each library from its package, and Python and Go also from a Git URL.
# It needs Maven with Debian's plugins, and PyPI for the build backend.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

PATH=$PATH:$project/.build-etcd/node/bin
export CONFIGSYNC_LOCAL_FILE=$work/api.json
echo '{"pool": {"size": 7}}' >"$CONFIGSYNC_LOCAL_FILE"
cp -r "$project/Clients" . && commit
origin=$PWD
enter() { mkdir "$work/$1" && cd "$work/$1"; }

enter python
python3 -m venv env
env/bin/pip wheel -q "$origin/Clients/python"
for package in configsync-*.whl "git+file://$origin#subdirectory=Clients/python"; do
  env/bin/pip install -q --force-reinstall "$package"
  same "$(env/bin/python -c 'import configsync; print(configsync.follow("/a/", dict).current["pool"]["size"])')" 7
done
test -e env/lib/python*/site-packages/configsync/py.typed

enter go
git config --global url."file://$origin".insteadOf https://git.example.com/configsync
cat >main.go <<'GO'
package main

import (
	"configsync"
	"context"
	"fmt"
)

func main() {
	settings, _ := configsync.Follow[struct{ Pool struct{ Size int } }](context.Background(), "/a/", nil)
	fmt.Println(settings.Current().Pool.Size)
}
GO
export GOPRIVATE=git.example.com GOFLAGS=-modcacherw GIT_ALLOW_PROTOCOL=file:https GOPATH=$work/gopath
go mod init service 2>/dev/null
go mod edit -replace configsync=git.example.com/configsync.git/Clients/go@main
go mod tidy 2>"$work/go.log"
same "$(go run .)" 7

enter node
echo '{"type": "module"}' >package.json
npm install --offline --no-audit --no-fund "./$(npm pack --silent "$origin/Clients/node")" >/dev/null
cat >main.mts <<'TS'
import { fake, follow, type Live } from 'configsync';

follow('/a/', (keys) => keys as { pool: { size: number } }).then((settings) => {
  const size: Live<number> = fake(settings.current.pool.size);
  console.log(size.current, settings.status.isCanary);
});
TS
cp main.mts main.cts
tsc --strict --module node16 --target es2022 main.mts main.cts
for file in main.mjs main.cjs; do same "$(node $file)" '7 false'; done

enter java
cp -rL /usr/share/maven-repo "$work/maven"
mvn --offline --quiet -Dmaven.repo.local="$work/maven" -f "$origin/Clients/java" compile jar:jar
cat >Main.java <<'JAVA'
public class Main {
  public static void main(String[] args) {
    System.out.println(configsync.Configsync.follow("/a/", text -> text.replaceAll("\\D", "")).current());
  }
}
JAVA
same "$(java -cp "$(echo "$origin"/Clients/java/target/*.jar)" Main.java)" 7
