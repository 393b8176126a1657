# Prints what a program sees in an image. Docker and the simulation must agree.
echo "process $$ of $PPID in $(pwd), with $HOME $HOSTNAME $COLOUR $PATH $(umask)"
cat /etc/hostname /proc/1/comm
id
grep -E '^(Uid|Gid|CapPrm|CapEff|CapBnd)' /proc/self/status
stat -c '%n %F %a %u %g' / /tmp /volume /app /app/* /etc/hosts /etc/hostname /dev/null /dev/shm /proc/1
stat -c '%n %h %s %Y' /app/*
test /app/first -ef /app/second && echo "one inode"
echo piped >/app/pipe &
cat /app/pipe
mkdir /shared/dir /volume/dir
stat -c '%n %a %u %g' /shared/dir /volume/dir
ls -d /.dockerenv /memory /usr/share 2>/dev/null
grep -c ' /run ' /etc/mtab
sh -c 'kill -0 1 && echo "through process 1" >/proc/1/fd/1'
if [ "$(id -u)" = 0 ]; then
    users
    setpriv --reuid app --regid app --init-groups --bounding-set -all grep -E '^(Uid|Gid|Cap[PEB])' /proc/self/status
fi
