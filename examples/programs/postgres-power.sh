#!/bin/sh
# postgres-power.sh on|off starts Debian's PostgreSQL with that value of synchronous_commit.
PATH=$PATH:$(echo /usr/lib/postgresql/*/bin)
[ -e db/PG_VERSION ] || initdb -D db -A trust --no-locale || exit
rm -f db/postmaster.pid # power loss can leave it empty, and PostgreSQL then refuses to start
# The last two settings save thousands of system calls in each start. syncfs needs PostgreSQL 14.
exec postgres -D db -k /tmp -c shared_buffers=8MB -c synchronous_commit="$1" \
	-c max_files_per_process=64 -c recovery_init_sync_method=syncfs
