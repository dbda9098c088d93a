#!/usr/bin/env bash
# Succeeds if the build's use of the compiler's private flags and files was tested with the installed Swift.
[[ $(swiftc -print-target-info) == *'"Swift version 6.3'[.\ ]* ]]
