# shellcheck shell=sh
# SIGINT asks for a fast shutdown. It also speeds up the one that SIGTERM begins, which waits for every client.
read -r pid <"$1/postmaster.pid"
kill -INT "$pid"
while [ -e "$1/postmaster.pid" ]; do sleep 0.05; done
