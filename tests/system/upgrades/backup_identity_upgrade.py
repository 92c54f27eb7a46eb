"""The webhook IDs and idempotency keys of release 0.3.0 stay valid when its backup is restored."""
import subprocess
import sys

from backup.backup_identity import first_life, second_life
from suites import needs
from support.backups import Place
from support.events_node import EventsNode
from support.releases import files_of

from node import main


@needs("0.3.0")
def test_ids_of_0_3_0_survive_a_restore() -> None:
    program, tool = files_of("0.3.0")
    released = EventsNode(env={"WRIT_BINARY": program})
    released.tool = tool
    with Place() as place:
        with released as old:
            ids = first_life(old, place / "b", lambda n, where: subprocess.run([program, "backup", where, "--data", n.data], check=True,
                                                                               capture_output=True))
        with EventsNode() as new:
            second_life(new, place / "b", ids)


if __name__ == "__main__":
    main(sys.modules[__name__])
