"""Writes a row five times a second, each on a new connection and without waiting for the others. Prints those that were acknowledged."""
import itertools
import json
import sys
import threading
import time

import psycopg2

# Commits that hang on a fenced server must not use up its connections.
running = threading.Semaphore(30)


def write(n):
    sent = time.time() * 1000
    try:
        connection = psycopg2.connect(connect_timeout=2, tcp_user_timeout=3000, keepalives_idle=1, keepalives_interval=1)
        try:
            connection.autocommit = True
            connection.cursor().execute("insert into ledger values (%s)", [n])
            sys.stdout.write(json.dumps({"n": n, "sent": sent, "acknowledged": time.time() * 1000}) + "\n")
            sys.stdout.flush()
        finally:
            connection.close()
    except psycopg2.Error:
        pass
    finally:
        running.release()


for n in itertools.count(int(sys.argv[1])):
    running.acquire()
    threading.Thread(target=write, args=[n], daemon=True).start()
    time.sleep(0.2)
