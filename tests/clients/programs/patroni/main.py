"""The command `patroni`."""

from patroni.__main__ import main

# Patroni starts PostgreSQL from a child process, which imports this file again.
if __name__ == "__main__":
    main()
