"""A proof of a record that an earlier release stored says what it cannot prove."""
import sys

from governing import TEAM
from suites import RELEASES, needs
from support.proving import prove
from support.releases import Upgraded
from support.signing import ORDERS, PRODUCER, apply, contract, new_key

import node


@needs("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0")
def test_records_of_earlier_releases() -> None:
    for release in RELEASES:
        with Upgraded(1, release) as c:
            apply(c, TEAM, PRODUCER, contract(groups=None, partitions=1))
            signature = new_key(c).sign(ORDERS, None, b'{"n":1}').decode()
            c.produce(ORDERS, ['{"n":1}'], "-H", f"x-jws-signature={signature}")
            c.restart(1)
            node.wait(lambda: c.http("GET", f"/v1/topics/{ORDERS}/statement")[0] == 200)
            told = prove(c, ORDERS, 0)
            assert (told["signed_by"], told["contract_version"]) == ("shop/k1", 1), told
            lacks_digest = release in ("0.1.0", "0.2.0")
            assert ("before release 0.3.0" in told["cannot_prove"]) == lacks_digest, told
            assert ("has the digest" not in told["proves"]) == lacks_digest, told


if __name__ == "__main__":
    node.main(sys.modules[__name__])
