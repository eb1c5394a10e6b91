# Like a database, it goes on writing for a while after SIGTERM.
end=999999
trap 'end=$((SECONDS + 8))' TERM
/usr/bin/python3 /code/app.py &
writer=$EPOCHREALTIME
while [ $SECONDS -lt $end ]; do echo "$writer" >> /data/journal; /bin/sleep 0.1; done
