"""Follows the manual's ways to shrink, which must lower their gauges."""
import concurrent.futures
import time
from urllib.parse import quote

from age_client import TIERED
from age_gauges import measure
from sites import PATIENCE_S

from node import wait


def delete_subjects(c):
    registered = c.call("GET", "/subjects?subjectPrefix=:*:event")
    of_deleted_topics = c.call("GET", "/subjects?deletedOnly=true&subjectPrefix=age.")
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda subject: c.call("DELETE", "/subjects/" + quote(subject)), registered))
        list(pool.map(lambda subject: c.call("DELETE", f"/subjects/{quote(subject)}?permanent=true"), registered + of_deleted_topics))


def delete_groups(c):
    for group in list(c.items("/v1/groups")):
        if group["name"].startswith("age-"):
            c.call("DELETE", "/v1/groups/" + group["name"])


def cut_tier(c):
    c.company.writ("topic", "cut", TIERED, "--before", "end", "--accept", "loses-records")


def check(c, findings):
    before = measure(c)
    ways = {"catalogue-bytes": delete_subjects, "group-bytes": delete_groups, "bucket-bytes": cut_tier}
    for gauge, shrink in ways.items():
        with findings.attempt(f"age.shrink.{gauge}"):
            shrink(c)
            wait(lambda gauge=gauge: measure(c)[gauge] < before[gauge] or time.sleep(0.5), PATIENCE_S)
