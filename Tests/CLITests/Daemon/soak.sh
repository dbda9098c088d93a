#!/usr/bin/env bash
# The short form of `make bench NAME=soak`. It finds leaks of descriptors and packs, and large leaks of memory.
exec python3 -B "${0%/*}/../../Benchmarks/soak.py" --program "$1" --commits 60 --cycles 2 --settle 0
