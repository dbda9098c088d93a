#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: each process must be idle once within a second of samples
# The short form of `make bench NAME=soak`. It finds leaks of descriptors and packs, and large leaks of memory.
TESTED_PROGRAM=$1 exec python3 -B "${0%/*}/../../Benchmarks/soak.py" --program "$1" --commits 60 --cycles 2 --settle 0
