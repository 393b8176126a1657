# Starts the PostgreSQL of Debian.
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
if [ ! -e data ]; then
    initdb -D data -U lab -A trust --no-locale
    echo "host all all 10.0.0.0/8 trust" >>data/pg_hba.conf
    sync
fi
rm -f data/postmaster.pid
exec postgres -D data -k "" -c shared_buffers=8MB -c deadlock_timeout=10ms \
    -c max_files_per_process=64 -c recovery_init_sync_method=syncfs "$@"
