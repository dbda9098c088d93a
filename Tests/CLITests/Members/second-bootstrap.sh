#!/usr/bin/env bash
# tier: integration
# needs: none
# Members that bootstrap again after losing their disks never touch the data of a survivor.
# shellcheck source=Tests/CLITests/Members/members.sh
source "${0%/*}/members.sh"

for n in 0 1 2; do start $n; done
eventually is_whole
eventually configsync put /key first
eventually has_locally 0 /key first
for n in 0 1 2; do stop m$n; done

# With the strict rule, two empty members wait, and the survivor refuses them.
rm -r m1 m2
for n in 1 2; do start $n --bootstrap-requires all; done
for n in 1 2; do logs m$n 'waiting for more members'; done
start 0
for n in 1 2; do ends m$n 2; done
says 2 force-new-cluster configsync member recover m1
stop m0

# By default they can't be told from a new cluster, and stop when the survivor appears.
rm -r m1 m2
for n in 1 2; do start $n; done
eventually configsync put /key second
start 0
for n in 1 2; do
  ends m$n 2
  logs m$n 'an earlier cluster'
done
stop m0
start 0 --force-new-cluster
eventually has /key first

# A cluster that grew from one member: that member's flags still name only itself.
stop m0
rm -r m0 m1 m2
all=$founders
founders=${all%%,*}
start 0
for n in 1 2; do
  eventually configsync member add m$n --peer-urls "$(peer_url $n)"
  founders=$all start $n --initial-cluster-state existing
  eventually configsync put /key "grown by $n" --endpoints "$(client_url $n)"
done
eventually is_whole
stop m0
rm -r m0
start 0
ends m0 2
logs m0 'an earlier cluster'
eventually has /key 'grown by 2'
rm -r m0
says 0 "initial-cluster-state existing" configsync member recover m0
start 0
ends m0 2
logs m0 'an earlier cluster'
rm -r m0
founders=$all start 0
eventually is_whole
