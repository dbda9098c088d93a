"""Checks YAML files by a JSON schema with PyYAML and jsonschema, for compile.py.

Prints a line of JSON: the name of the loader, the seconds for loading and checking, and the names
of the invalid files. Needs a Python that has both packages.

usage: python_validator.py SCHEMA FILE...
"""

import json
import sys
import time

import jsonschema
import yaml


def main() -> None:
    """Checks the files of the command line."""
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    dialect = jsonschema.Draft202012Validator
    with open(sys.argv[1]) as file:
        validator = dialect(json.load(file), format_checker=dialect.FORMAT_CHECKER)
    load_seconds = check_seconds = 0.0
    invalid = []
    for name in sys.argv[2:]:
        begin = time.perf_counter()
        with open(name, "rb") as file:
            document = yaml.load(file, loader)
        loaded = time.perf_counter()
        if not validator.is_valid(document):
            invalid.append(name)
        check_seconds += time.perf_counter() - loaded
        load_seconds += loaded - begin
    answer = {"load": load_seconds, "check": check_seconds, "invalid": invalid}
    print(json.dumps({"loader": loader.__name__, **answer}))


if __name__ == "__main__":
    main()
