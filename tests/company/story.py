"""The steps of a run, in their order."""
import os
import shlex
import signal
import time

import paths

# isort: split
import age
import catalogue
import leaks
import load
import remote
import report
import upgrading
import week_careless
import week_copies
import week_disks
import week_nodes
from company import BACKUP, Company, say
from expected_failures import read_list
from findings import Findings
from probes import PULSE, QUIET
from traffic import Traffic
from week import Week

from node import BINARY

# The function of each event, and the target for its longest pause in seconds.
EVENTS = {
    "upgrade": (upgrading.upgrade, 1),
    "ordinary-day": (week_disks.ordinary_day, 0.5),
    "bulk-load": (week_disks.bulk_load, week_disks.BULK_PAUSE_S),
    "careless-team": (week_careless.careless_team, 1),
    "rolling-restart": (week_nodes.rolling_restart, 1),
    "slow-disk": (week_disks.slow_disk, 5),
    "hung-leader": (week_disks.hung_leader, 5),
    "hung-follower": (week_disks.hung_follower, 5),
    "hung-coordinator": (week_disks.hung_coordinator, 5),
    "hung-controller": (week_disks.hung_controller, 5),
    "lost-rack": (week_nodes.lost_rack, 5),
    "dead-node": (week_nodes.dead_node, 1),
    "added-nodes": (week_nodes.added_nodes, 1),
    "store-goes-back": (week_copies.store_goes_back, 1),
}
STEPS = ["age", *EVENTS, "accounts", "restore"]
RUN_MINUTES = 20


def play_week(week, options, sites):
    company, findings = week.company, week.findings
    if options.idle:
        load.choose(week, options.idle)
    with company.backup_job(week.seconds(60, 10)) as backups:
        if options.endure:
            week.play("endurance", lambda _: leaks.endure(week, sites, options.endure), None)
        for name, (event, target_s) in EVENTS.items():
            if name in options.steps:
                week.play(name, event, target_s)
    with findings.attempt("company.backups"):
        week_copies.check_backups(week, backups)
    with findings.attempt("company.applications-stop"):
        week.probes.stop()
        week.traffic.stop()
    if "accounts" in options.steps:
        week.begin("accounts")
        with findings.attempt("accounts.played"):
            week.check("probes", not week.probes.errors, f"records were rejected: {week.probes.errors[:3]}")
            for topic in PULSE, QUIET:
                week_copies.expect_records(week, "probes", company, topic)
            for site in sites:
                missing = site.missing_records(week)
                week.check(site.name, not missing, f"{len(missing)} records were not copied")
            week.traffic.account(findings, company)
    if "restore" in options.steps:
        with findings.attempt("restore.backup"):
            week_copies.last_backup(week)
    if "accounts" in options.steps and not options.plant_loss:
        week.traffic.check_planted_loss(findings)
    if "restore" in options.steps:
        with findings.attempt("restore.played"):
            week_copies.restore(week, options.keep)


def explain_use(company, sites):
    for site in company, *sites:
        properties = site.dir / f"{site.name}.properties"
        properties.write_text("".join(f"{key}={value}\n" for key, value in site.client_config().items()))
        variables = {**site.environment(), "BOOTSTRAP": site.bootstrap, "WRIT_EVENTS": site.node().events, "KCAT_CONFIG": str(properties)}
        (site.dir / f"{site.name}.env").write_text("".join(f"export {key}={shlex.quote(value)}\n" for key, value in variables.items()))
    (company.dir / "passwords").write_text("".join(f"{user} {password}\n" for user, password in company.passwords.items()))
    print(f"""
The cluster keeps running, with its supervisor, its bucket and an hourly backup to {BACKUP}.
  Use it:     . {company.dir}/node.env; {BINARY} status; kcat -L
  Console:    {company.node().admin}/ (user operator; authority {company.ca})
  Kafka:      {company.bootstrap} (settings in {company.dir}/node.properties)
  Passwords:  {company.dir}/passwords
  Nodes:      {company.dir}/node-N, with .conf and .log beside it
  Disks:      python3 {paths.HERE}/disks.py {company.dir}/node-N.disk [is_hung=1] [sync_us=500000]""")
    for site in sites:
        print(f"  {site.name.capitalize() + ':':11} . {site.dir}/{site.name}.env")
    print(f"  Stop it and remove its files: kill {os.getpid()}", flush=True)


def run(options, detach):
    """Returns the exit status. With --keep, passes it to detach() instead, and serves until a signal ends the process."""
    has_ceilings = options.scale == 1 and not (options.idle or options.endure or options.standby or options.source)
    findings, rows, sites, start = Findings(read_list(), options.scale, say, has_ceilings), [], [], time.monotonic()
    say(f"six nodes, with --seed {options.seed} --scale {options.scale:g}")
    age.check_coverage(findings)
    settings = (week_careless.SETTINGS if "careless-team" in options.steps else {}) | dict(pair.split("=", 1) for pair in options.set)
    arguments = options.seed, options.scale, settings, bool(options.idle)
    with upgrading.EarlierCompany(options.upgrade_from, *arguments) if options.upgrade_from else Company(*arguments) as company:
        with findings.attempt("company.played"):
            say(f"catalogue, in {company.dir}")
            installed = catalogue.install(company)
            say(f"  {len(installed.teams)} teams, {len(installed.topics)} contracts, {len(installed.partitions)} partitions")
            if "age" in options.steps:
                say("age")
                with findings.attempt("age.played"):
                    age.run(company, installed, findings)
            sites = [kind(company) for kind, wanted in ((remote.Standby, options.standby), (remote.Source, options.source)) if wanted]
            say("traffic")
            traffic = Traffic(company, installed, plant_loss=options.plant_loss)
            company.stack.callback(traffic.close)
            traffic.start()
            week = Week(company, installed, traffic, findings)
            rows = week.rows
            play_week(week, options, sites)
        findings.check("company.crashes", not company.supervisor.crashes, company.supervisor.crashes[:3])
        minutes = (time.monotonic() - start) / 60
        if options.scale <= 1 and not options.endure:
            findings.target("company.minutes", minutes <= RUN_MINUTES, minutes, RUN_MINUTES, minutes)
        problems = findings.problems(skipped=set(STEPS) - set(options.steps))
        report.show(rows, findings, problems)
        if options.logs:
            company.save_logs(options.logs)
        if options.keep:
            explain_use(company, sites)
            detach(int(bool(problems)))
            with company.backup_job(3600):
                signal.pause()
    return int(bool(problems))
