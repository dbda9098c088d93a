#!/usr/bin/env bash
# tier: integration
# needs: python:consumers
# Other programs read from each format what the repository has.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
cat >app.json <<'END'
{
  "text": " a'b\"c\\d $(e) #f: =g\r\n\t\u001b\u007f\u0085\u2028 é😀'\u0301 ",
  "words": {"no": "no", "null": "null", "empty": "", "date": "2030-01-01", "commit": "1234e56",
    "octal": "0755", "quoted": "\"a\""},
  "a/b %2F=:#": {"1": true, "e": {}},
  "numbers": [9223372036854775807, -0.5, 1e3, 2.5E-3],
  "lists": [[], [1, "1"], {"a": [{"b": {}}], "c": false}],
  "version": "1.10"
}
END
publish
for format in env json yaml toml properties; do
  configsync render --once --prefix /app/ --out "$work/app.$format"
done
"$(python_of consumers)" - "$work/app." <<'END'
import json, subprocess, sys, tomllib, javaproperties, yaml
wanted, name = json.load(open("app.json", "rb")), sys.argv[1]
for suffix, load in {"json": json.load, "yaml": yaml.safe_load, "toml": tomllib.load}.items():
    found = load(open(name + suffix, "rb"))
    assert found == wanted, (suffix, found)
found = javaproperties.load(open(name + "properties", "rb"))
assert (found["text"], found["a/b %2F=:#.1"], found["lists[2].c"]) == (wanted["text"], "true", "false"), found
assert subprocess.check_output(["sh", "-c", '. "$0"; printf %s "$TEXT"', name + "env"]).decode() == wanted["text"]
END
