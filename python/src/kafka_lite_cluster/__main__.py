"""The command `kafka-lite-cluster`, also available as `python -m kafka_lite_cluster`."""

import os
import signal
import subprocess
import sys

from ._program import program_command


def main() -> None:
    command = [*program_command(), *sys.argv[1:]]
    if os.name == "posix":
        # Signals then reach the program itself.
        os.execv(command[0], command)
    # Windows cannot replace a process. Its console sends Ctrl-C to the program too, so wait until the program exits.
    signal.signal(signal.SIGINT, lambda *_: None)
    sys.exit(subprocess.call(command))


if __name__ == "__main__":
    main()
