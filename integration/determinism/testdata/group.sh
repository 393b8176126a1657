sum() { cksum | cut -d ' ' -f 1; }
if [ "$1" = "$2" ]; then
	echo "sums $(sum <early) $(head -c 8 /dev/urandom | sum) $(sum <data)"
else
	echo other
fi
