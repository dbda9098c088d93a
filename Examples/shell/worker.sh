#!/bin/sh
# A program that knows only variables: configsync exec --prefix /production/worker/ -- ./worker.sh
echo "taking ${QUEUE_BATCH_SIZE:?} jobs at a time from ${QUEUE_NAME:?}"
trap 'echo "finishing the batch"; exit 0' TERM
sleep infinity &
wait
