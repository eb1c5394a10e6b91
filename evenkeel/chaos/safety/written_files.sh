# Prints, in base64, the path and the first bytes of each file that was written since this container started.
# It changes nothing. It needs only readlink, stat, head and base64, because many images have no find.
#
#     sh -c SCRIPT sh SECONDS HEAD_BYTES MAX_OUTPUT CONTAINER_ID MOUNTS NEW ALL
#
# The last three are paths, one a line. It searches NEW and ALL, the latter for files of any age, and enters no other MOUNTS.
exec 2> /dev/null
ulimit -d 8192  # KiB: a huge directory must end the search, and not push the container over its memory limit
LC_ALL=C IFS='
'
seconds=$1 head_bytes=$2 max_output=$3 container=$4
started=/proc  # the runtime mounts it when it creates the container

clock() {
    IFS=. read -r now _ < /proc/uptime
}

resolve() {
    for path; do readlink -f "$path"; done
}

# The runtime backs a VOLUME of the image with a directory of the container, even below a persistent volume.
image_volumes() {
    while IFS=' ' read -r _ _ _ source path _; do
        case $path in / | /sys/* | /proc/* | /dev/*) continue ;; esac
        case $source in *"/$container/"*) printf '%s\n' "$path" ;; esac
    done < /proc/self/mountinfo
}

# Prints the subdirectories, and the files that are not older than $since on descriptor 3.
list() {
    set +f
    for directory; do
        for path in "${directory%/}"/* "${directory%/}"/.[!.]*; do
            if [ -d "$path" ]; then
                case $mounts in *"$IFS$path$IFS"*) continue ;; esac
                [ -L "$path" ] || printf '%s\n' "$path"
            elif ! [ "$since" -nt "$path" ] && [ -f "$path" ] && [ -s "$path" ] && ! [ -L "$path" ]; then
                case $mounts in *"$IFS$path$IFS"*) continue ;; esac
                printf '%s\n' "$path" >&3
                clock && [ "$now" -le "$deadline" ] || return
            fi
        done
        clock && [ "$now" -le "$deadline" ] || return
    done
}

# overlayfs copies all parents of a file that is written, so a directory with the image's ctime has no new file below it.
# The runtime itself copies some directories shortly before it mounts /proc.
without_untouched() {
    overlay=$(stat -c %d /) oldest=$(($(stat -c %Y "$started") - 60))
    [ "$(stat -f -c %t /)" = 794c7630 ] || overlay=
    stat -c '%d %Z %n' -- "$@" | while IFS=' ' read -r device changed path; do
        [ "$device" = "$overlay" ] && [ "$changed" -lt "$oldest" ] || printf '%s\n' "$path"
    done
}

# Breadth first, because data is near the top and libraries are deep.
search() {
    since=$1 level=$2
    while [ "$level" ] && clock && [ "$now" -le "$deadline" ]; do
        level=$(without_untouched $(list $level))
    done
}

heads() {
    while IFS= read -r path; do
        set -- "$@" "$path"
        [ $# -lt 100 ] || { head -v -c "$head_bytes" -- "$@"; echo; set --; }
    done
    [ $# = 0 ] || head -v -c "$head_bytes" -- "$@"
}

set -f
clock
deadline=$((now + seconds))
volumes=$(image_volumes)
mounts=$IFS$(resolve /proc /sys /dev $5 $volumes)$IFS
{
    search "" "$(resolve $7)"
    search "$started" "$(resolve $6 $volumes)"
} 3>&1 | heads | head -c "$max_output" | base64
