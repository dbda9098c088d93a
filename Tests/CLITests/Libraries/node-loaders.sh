#!/usr/bin/env bash
# tier: slow
# needs: newest-node node-tools
# timed: a library has 5 s to sign off
# The Node package loads with `require` and `import`, from esbuild's bundles and under Jest, and signs off at each exit.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

PATH=$PATH:$project/.build-etcd/node/bin
tools=$project/.build-etcd/node-tools/usr
export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[0]}

cat >"$work/relay.cjs" <<'JS'
require('node:http').createServer(({ method, url, headers }, response) => {
  if (method === 'DELETE') console.log(headers['configsync-outcome']);
  if (method === 'DELETE' || url.endsWith('wait=0s')) response.setHeader('ETag', '"1"').end('{"size": 7}');
}).listen(process.argv[2], '127.0.0.1');
JS
background relay node "$work/relay.cjs" "${ports[0]}"
eventually curl -fs "$CONFIGSYNC_RELAYS/?wait=0s"

signs_off() { # OUTCOMES CODE TEXT COMMAND...
  : >"$work/relay.log"
  says "${@:2}"
  same "$(xargs <"$work/relay.log")" "$1"
}

mkdir "$work/service" && cd "$work/service"
echo '{}' >package.json
npm install --offline --no-audit --no-fund "./$(npm pack --silent "$project/Clients/node")" >/dev/null
main="follow('/a/', (keys) => keys.size).then(({ current }) => {
  console.log('size', fake(current).current);
  if (process.argv[2]) throw new Reject('crash');
});"
echo "const { fake, follow, Reject } = require('configsync'); $main" >main.cjs
echo "import { fake, follow, Reject } from 'configsync'; $main" >main.mjs
for format in cjs:cjs esm:mjs; do
  "$tools/bin/esbuild" main.mjs --bundle --minify --keep-names --platform=node --log-level=warning \
    --format="${format%:*}" --outfile="$work/bundle.${format#*:}"
done

for name in first second; do
  cat >$name.test.js <<'JS'
const { follow } = require('configsync');

test('follows', async () => {
  jest.useFakeTimers();
  expect((await follow('/a/', (keys) => keys.size)).current).toBe(7);
});
JS
done

for node in node "$project/.build-etcd/node/bin/node"; do
  for file in main.{cjs,mjs} "$work"/bundle.{cjs,mjs}; do
    signs_off clean 0 'size 7' "$node" "$file"
    signs_off error 1 crash "$node" "$file" crash
  done
  NODE_PATH=$tools/share/nodejs signs_off 'clean clean' 0 '2 passed' "$node" "$tools/bin/jest" --runInBand
done

# Node before 20.16 has no `getBuiltinModule`.
echo 'delete process.getBuiltinModule;' >old.cjs
for file in main.{cjs,mjs} "$work/bundle.cjs"; do signs_off clean 0 'size 7' node --require ./old.cjs "$file"; done
