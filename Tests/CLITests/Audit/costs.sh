#!/usr/bin/env bash
# tier: slow
# needs: none
# The short form of `make bench NAME=record_costs`.
TESTED_PROGRAM=$1 exec python3 -B "${0%/*}/../../Benchmarks/record_costs.py" --program "$1" --short 60 --long 3000
