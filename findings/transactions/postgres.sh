#!/bin/sh
# postgres.sh BIN [OPTIONS] starts the PostgreSQL in the directory BIN.
PATH=$1:$PATH
shift
if [ ! -e db/PG_VERSION ]; then
	initdb -D db -U lab -A trust --no-locale || exit
	echo "host all all samenet trust
host all all 10.0.0.0/8 trust" >>db/pg_hba.conf
	sync db/pg_hba.conf
fi
rm -f db/postmaster.pid # power loss can leave it empty, and PostgreSQL then refuses to start
exec postgres -D db -k "" -c shared_buffers=8MB -c deadlock_timeout=10ms -c log_min_messages=log \
	-c max_files_per_process=64 "$@"
