"""What .ci/release runs, stores and counts, in a small repository with fast steps; the inputs of its real steps; and which
failures of clients are tolerated."""
import contextlib
import json
import os
import runpy
import shutil
import signal
import subprocess
import sys
import tempfile
import tomllib
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / ".ci"))

import release_inputs

RUNNER = (".ci/release", ".ci/release_inputs.py", "tests/layer/system_files.py", "tests/system/support/examples.py")
# Each step notes that it ran, and then does what the test has written into build/STEP.
CHECK = """
limit_minutes = 120
hang_minutes = 60
steps_at_once = 1
prepare = "true"
groups = {program = ["node", "!node/notes"]}
[steps]
a = {run = "sh step a", inputs = ["@program"]}
b = {run = "sh step b", after = "a", inputs = ["tests/system/tier"]}
c = {run = "sh step c", inputs = ["docs"]}
"""
PAGE = "Prose.\n<!-- example: start -->\n```sh\nwrit dev\n```\n"
FILES = {
    ".ci/release.toml": CHECK, ".gitignore": "/build/\n", "step": 'echo "$1" >>build/ran; [ ! -e "build/$1" ] || . "build/$1"',
    "node/main.c": "", "node/notes": "", "docs/guide.md": PAGE, "docs/other.md": PAGE,
    "tests/system/tier/tier.py": 'from support import shop\nPAGE = "docs/guide.md"\n# see other.md\n',
    "tests/system/support/shop.py": 'import node\nWORKER = "worker.py"\n', "tests/system/support/worker.py": "",
    "tests/system/node.py": "", "tests/system/backup/backup.py": "import node\n",
}


class Release(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root, self.store = self.top / "first", self.top / "writ/release-check"
        self.environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1", "WRIT_CHECK_SPEED": "1", "XDG_CACHE_HOME": str(self.top)}
        for name, text in (FILES | {name: (ROOT / name).read_text() for name in RUNNER}).items():
            self.write(name, text)
        (self.root / ".ci/release").chmod(0o755)
        self.git("init")
        self.first = self.commit()

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def git(self, *words):
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *words], cwd=self.root,
                              env=self.environment, capture_output=True, text=True, check=True).stdout.strip()

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "change")
        return self.git("rev-parse", "HEAD")

    def change(self, name, old, new):
        self.write(name, (self.root / name).read_text().replace(old, new, 1))
        self.commit()

    def check(self, *words):
        """The exit status, and the steps that ran."""
        ran = self.write("build/ran", "")
        done = subprocess.run([self.root / ".ci/release", *words], env=self.environment, capture_output=True, text=True, check=False)
        self.assertNotIn("Traceback", done.stderr)
        self.output = done.stdout + done.stderr
        return done.returncode, "".join(ran.read_text().split())

    def test_only_steps_that_have_not_passed_run_again(self):
        self.write("build/a", "echo the reason; exit 1")
        self.write("build/c", "exit 77")
        self.assertEqual(self.check(), (1, "ac"))
        self.write("build/a", "")
        self.assertEqual(self.check(), (1, "abc"))
        self.assertRegex(self.output, r"a +passed .* earlier: failed\nb +passed.*\nc +skipped")
        self.write("build/c", '[ -z "$WRIT_CHECK_SPEED" ]')
        self.assertEqual([self.check(), self.check()], [(0, "c"), (0, "")])
        self.assertEqual([log.read_text() for log in self.store.glob("a/*/1.log")], ["the reason\n"])

    def test_named_steps_always_run_and_the_last_result_decides(self):
        self.assertEqual([self.check("d"), self.check("b"), self.check("--status")], [(2, ""), (0, "ab"), (1, "")])
        self.write("build/b", "exit 1")
        self.assertEqual([self.check(), self.check("b"), self.check("--status")], [(0, "c"), (1, "b"), (1, "")])

    def test_a_change_repeats_the_steps_whose_input_it_is(self):
        self.check()
        for name, old, repeated in (("node/main.c", "", "ab"), ("node/notes", "", ""), ("tests/system/tier/tier.py", "", "b"),
                                    ("tests/system/node.py", "", "b"), ("tests/system/support/worker.py", "", "b"),
                                    ("tests/system/backup/backup.py", "", ""), ("docs/guide.md", "Prose.", "c"),
                                    ("docs/guide.md", "writ dev", "bc"), ("docs/other.md", "writ dev", "c"),
                                    (".ci/release.toml", "sh step b", "b")):
            self.change(name, old, old + " ")
            self.assertEqual(self.check(), (0, repeated), name)
        (self.root / "node/main.c").chmod(0o755)
        self.commit()
        self.assertEqual(self.check(), (0, "ab"))
        self.git("checkout", self.first)
        self.assertEqual(self.check(), (0, ""))

    def test_an_input_that_matches_nothing_is_an_error(self):
        self.change(".ci/release.toml", "tests/system/tier", "tests/system/renamed")
        self.assertEqual(self.check(), (1, ""))
        self.assertIn("tests/system/renamed matches no file", self.output)

    def test_another_clone_uses_the_results_and_the_packages(self):
        self.write("build/a", 'touch "$OUTPUT/writ.deb"')
        self.check("a")
        self.git("clone", ".", "../second")
        shutil.rmtree(self.root)
        self.root = self.top / "second"
        self.write("build/b", '[ -e "$PACKAGES/writ.deb" ]')
        self.assertEqual(self.check(), (0, "bc"))

    def test_another_clone_may_run_other_steps_meanwhile(self):
        self.git("clone", ".", "../second")
        self.write("../second/build/ran", "")
        self.write("build/a", 'for step in a c; do ../second/.ci/release $step; echo $? >>build/ran; done')
        self.assertEqual(self.check("a"), (0, "a10"))

    def test_a_resumed_step_keeps_its_output_and_a_named_one_does_not(self):
        self.write("build/c", '[ -e "$OUTPUT/half" ] || ! touch "$OUTPUT/half"')
        self.assertEqual([self.check(), self.check("c"), self.check()], [(1, "abc"), (1, "c"), (0, "c")])

    def test_nothing_runs_with_uncommitted_changes(self):
        self.check("a")
        for name in "untracked", ".gitignore":
            self.write(name, "/build/\n# changed\n")
            self.assertEqual([self.check(), self.check("--status", "a"), self.check("b")], [(1, "")] * 3)
            self.git("stash", "--include-untracked")
        self.assertEqual(self.check(), (0, "bc"))

    def test_a_change_during_a_step_discards_its_result(self):
        self.write("build/a", "echo >>node/main.c")
        self.assertEqual(self.check(), (1, "a"))
        self.git("reset", "--hard", self.first)
        self.assertEqual(self.check("--status", "a"), (1, ""))

    def test_an_interrupted_check_ends_its_step_and_resumes(self):
        self.write("build/b", "exec sleep 600 >build/pipe")
        os.mkfifo(self.root / "build/pipe")
        with subprocess.Popen([self.root / ".ci/release"], env=self.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process, \
                open(self.root / "build/pipe", "rb") as pipe:
            second = self.check("c")
            process.send_signal(signal.SIGTERM)
            pipe.read()  # until the step has ended
        self.assertEqual((process.returncode, second), (1, (1, "")))
        self.assertIn("Another release check", self.output)
        self.write("build/b", "")
        self.assertEqual(self.check(), (0, "bc"))
        self.change(".ci/release.toml", "sh step b", "kill -KILL $PPID")
        self.assertEqual([self.check("b"), self.check("--status")], [(-signal.SIGKILL, ""), (1, "")])

    def test_a_step_that_hangs_fails(self):
        self.change(".ci/release.toml", "hang_minutes = 60", "hang_minutes = 0.001")
        self.write("build/c", "exec sleep 600")
        self.assertEqual(self.check("c")[0], 1)
        self.assertRegex(self.output, r"c +timed out")

    def test_steps_run_side_by_side_unless_one_is_alone(self):
        self.change(".ci/release.toml", "steps_at_once = 1", "steps_at_once = 2")
        self.write("build/a", "timeout 60 cat build/pipe")
        self.write("build/c", "timeout 60 tee build/pipe")
        os.mkfifo(self.root / "build/pipe")
        self.assertEqual(self.check()[0], 0)
        self.change(".ci/release.toml", '"sh step c"', '"sh step c", alone = true')
        self.write("build/a", "sleep 0.3; touch build/done")
        self.write("build/c", "[ -e build/done ]")
        self.assertEqual(self.check("a", "c"), (0, "ac"))

    def test_the_limit_applies_to_the_measured_time(self):
        def measured(**minutes_of_steps):
            for step, runs in minutes_of_steps.items():
                (path,) = self.store.glob(f"{step}/*/runs.json")
                stored = json.loads(path.read_text())[0]
                path.write_text(json.dumps([stored | {"started": start * 60, "seconds": (end - start) * 60, "resumed": resumed}
                                            for start, end, resumed in runs]))
            return self.check("--status")[0]

        self.check()
        self.assertEqual(measured(a=[(0, 50, False)], b=[(500, 560, False)], c=[(10, 60, False)]), 0)
        self.assertIn("in 120.0 minutes", self.output)
        self.assertEqual(measured(b=[(400, 401, False), (500, 560, True)]), 1)
        self.assertIn("FAIL The limit is 120 minutes", self.output)
        self.assertEqual(measured(b=[(300, 390, False), (400, 401, True), (500, 560, False)]), 0)


class Steps(unittest.TestCase):
    def setUp(self):
        self.check = tomllib.loads((ROOT / ".ci/release.toml").read_text())

    def test_the_steps_are_documented(self):
        page = (ROOT / "docs/internals/releases.md").read_text()
        self.assertEqual([step for step in self.check["steps"] if f"| `{step}` |" not in page], [])

    def test_the_inputs_have_each_command_and_only_the_site_has_the_manual(self):
        if not (ROOT / ".git").exists():
            self.skipTest("the inputs are files of a clone")
        self.enterContext(contextlib.chdir(ROOT))
        del self.check["steps"]["site"]
        for name, step in self.check["steps"].items():
            files = release_inputs.input_files(step, self.check["groups"])
            self.assertEqual([path for path in files if path.parts[0] == "docs"], [], name)
            for word in step["run"].split():
                named = [Path(word)] if Path(word).is_file() else []
                if step["run"].startswith(".ci/release-tests") and word.isidentifier():
                    named += Path("tests/system", word).glob("*.py")
                self.assertLessEqual(set(named) & release_inputs.tracked("**").keys(), files, name)

    def test_a_test_runs_again_unless_it_has_passed_without_a_skip(self):
        output = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (output / "1").mkdir()
        (output / "1/soak.xml").write_text("""<testsuite><testcase name="passed" status="run"/><testcase name="failed" status="fail"/>
            <testcase name="skipped" status="notrun"/>
            <testcase name="partly" status="run"><system-out>OK (skipped=1)</system-out></testcase></testsuite>""")
        names = ["passed", "failed", "skipped", "partly", "new"]
        self.assertEqual(runpy.run_path(str(ROOT / ".ci/release-tests"))["remaining"](names, output), names[1:])

    def test_an_unsteady_step_tolerates_only_its_error(self):
        surprises = runpy.run_path(str(ROOT / "tests/clients/run"))["surprises"]
        clients = [json.loads(path.read_text()) for path in ROOT.glob("tests/clients/*/client.json")]
        example = {"unsteady": {"step": {"error": "timed out", "reason": "why"}}}
        self.assertFalse(list(surprises(example, {"step": {"ok": False, "detail": "Error: timed out"}})))
        for client in example, *clients:
            for step in client.get("unsteady", {}):
                for detail in "Error: all 1200 records are read: not within 70 s", "not reached: the program ended with status 1":
                    self.assertEqual(list(surprises(client, {step: {"ok": False, "detail": detail}})), [(step, detail)])


if __name__ == "__main__":
    unittest.main()
