"""test_runners.py CLUSTER_SIM MEASURE: the scripts that run tests fail when nothing was tested."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import changed
import compiled
import reach

ROOT = Path(__file__).resolve().parents[2]
SIMULATOR, MEASURE = sys.argv.pop(1), sys.argv.pop(1)


def status(*command):
    return subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False).returncode


class Runners(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith("#!") else 0o644)
        return path

    def test_a_name_that_matches_no_system_test(self):
        script = self.write("cases.py", f"import sys\nsys.path.insert(0, '{ROOT}/tests/system')\nimport node\n"
                                        "def test_one(): pass\nnode.main(sys.modules[__name__])\n")
        got = [status(sys.executable, "-B", script, name) for name in ("one", "=test_one", "two", "=test_on")]
        self.assertEqual(got, [0, 0, 1, 1])

    def test_the_runner_provides_the_modules_and_names_the_program(self):
        script = self.write("cases.py", "import sys\nimport node\ndef test_one(): pass\ndef test_two(): pass\n"
                                        "node.main(sys.modules[__name__], jobs=2)\n")
        run = sys.executable, "-B", ROOT / "tests/system/run"
        done = subprocess.run([*run, script], capture_output=True, text=True, env={"WRIT_BINARY": "/some/writ"}, check=True)
        self.assertEqual(done.stdout.count("ok   test_"), 2)
        self.assertIn("/some/writ", done.stderr)
        self.assertEqual([status(*run, name) for name in ("list_cases", "no_such_file")], [0, 1])

    def test_a_failed_case_neither_hides_nor_spoils_those_that_share_its_node(self):
        script = self.write("cases.py", f"import contextlib, sys\nsys.path.insert(0, '{ROOT}/tests/system')\nimport node\n"
                                        "def shared(): return contextlib.nullcontext([])\n"
                                        "def test_a(state): state.append('a')\n"
                                        "def test_b(state): assert not state\n"
                                        "def test_c(state): assert not state\n"
                                        "def test_alone(): pass\nnode.main(sys.modules[__name__])\n")
        done = subprocess.run([sys.executable, "-B", script, "=shared"], capture_output=True, text=True, check=False)
        results = [line.replace(":", "").split()[:2] for line in done.stdout.splitlines()]
        self.assertEqual((done.returncode, results), (1, [["ok", "test_a"], ["FAIL", "test_b"], ["ok", "test_c"]]))

    def listed_cases(self, text):
        done = subprocess.run([sys.executable, "-B", ROOT / "tests/system/list_cases.py", self.write("f.py", text)],
                              capture_output=True, text=True, check=False)
        return done.stderr if done.returncode else [line[11:-1] for line in done.stdout.splitlines() if line.startswith("add_case")]

    def test_decorators_give_a_case_its_suite(self):
        self.assertEqual(self.listed_cases(
            'CASE_DEFAULTS = suite("gate")\n'
            'def test_default(): pass\n'
            '@suite("quick")  # a reason\n@fires("One",\n       "Two")\ndef test_quick(): pass\n'
            '@needs("previous release")\ndef test_last(): pass\n'
            '@needs("previous release", "0.1.0")\ndef test_older(): pass\n'
            '@needs("idle machine", "confluent")\ndef test_alone(): pass\n'
            'def test_a(n): pass\ndef test_b(n): pass\n'), [
                "test_default LABEL slow", "test_quick", "test_last LABEL ci FIXTURE previous_release",
                "test_older LABEL soak FIXTURE releases", "test_alone LABEL soak PACKAGES confluent SERIAL", "shared LABEL slow"])

    def test_a_decorator_that_would_have_no_effect_is_rejected(self):
        for text, reason in (('@suite("slow")\ndef test_a(): pass\n', "does not have"),
                             ('@needs("0.0.9")\ndef test_a(): pass\n', "does not have"),
                             ('@suite("soak")\ndef helper(): pass\n', "is no case"),
                             ('def test_a(n): pass\n@suite("soak")\ndef test_b(n): pass\n', "shares a node")):
            self.assertIn(reason, self.listed_cases(text))

    def test_files_that_use_a_name_differently_are_not_combined(self):
        self.write("tag.h", "struct ask {\n    int n;\n};\nenum { MOST = 1 };\nint shared(void);\n")
        first = self.write("a.c", '#include "tag.h"\nstatic void ask(void)\n{\n}\nstatic int count;\n')
        for text, groups in (('#include "tag.h"\nint shared(void)\n{\n}\n', 1), ('#include "tag.h"\nstatic int ask(int n);\n', 2),
                             ("static int count, n;\n", 2), ("#define MOST 2\n", 2), ("#define OPTION\n#include <stdio.h>\n", 2)):
            self.assertEqual(len(compiled.Tree(self.directory).groups([first, self.write("b.c", text)])), groups, text)

    def test_a_wrapped_function_is_not_combined_with_its_callers(self):
        self.write("own.h", "int f(void);\n")
        self.write("inline.h", '#include "own.h"\nstatic inline int g(void)\n{\n    return f();\n}\n')
        first = self.write("a.c", '#include "own.h"\nint f(void)\n{\n}\n')
        for text, groups in (('#include "own.h"\n', 1), ('#include "own.h"\nint h(void)\n{\n    return f();\n}\n', 2), ('#include "inline.h"\n', 2)):
            self.assertEqual(len(compiled.Tree(self.directory, ["f"]).groups([first, self.write("b.c", text)])), groups, text)

    def test_plants_need_a_report(self):
        def simulator(answer):
            return self.write("sim", f"#!/bin/sh\n[ $1 != --plants ] || exec printf '1\\trule\\tbug\\n'\n{answer}\n")
        plants = ROOT / "tests/harness/cluster_plants.sh"
        self.assertEqual(status(plants, simulator("echo 'plant 1: found by seed 1'"), "1"), 0)
        for answer in ("exit 0", "exit 1", "kill -SEGV $$"):
            self.assertEqual(status(plants, simulator(answer), "1"), 1, answer)
        for program in ("/bin/false", "/bin/true"):
            self.assertEqual(status(plants, program, "1"), 1, program)

    def test_a_crash_finds_no_plant(self):
        """With 2 MB of heap every history runs out of memory."""
        done = subprocess.run(["sh", "-c", f"ulimit -c 0; ulimit -d 2000; exec {SIMULATOR} --plant 1 --quiet"],
                              capture_output=True, text=True, check=False)
        if "Sanitizer" in done.stderr:
            self.skipTest("a sanitizer needs more memory than the limit")
        self.assertEqual((done.returncode, done.stdout), (1, "plant 1: NOT found by 1 seeds (1 crashed)\n"))

    def test_simulator_rejects_an_empty_run(self):
        self.assertEqual([status(SIMULATOR, "--count", "0"), status(SIMULATOR, "--plant", "9999")], [2, 2])

    def test_an_empty_selection_fails(self):
        self.write("CTestTestfile.cmake", "add_test(one true)\n")
        suite = ROOT / "tests/suite"
        self.assertEqual(status(suite, "quick", self.directory), 0)
        self.assertNotEqual(status(suite, "quick", self.directory, "-R", "two"), 0)

    def test_processor_time_includes_detached_processes(self):
        daemon = self.write("daemon.py", "import os, time\nwhile time.process_time() < 0.3: pass\n")
        self.write("starts", f"#!/bin/sh\npid=$(setsid {sys.executable} {daemon} >/dev/null & echo $!)\n"
                             "while [ -e /proc/$pid ]; do sleep 0.1; done\n")
        self.write("CTestTestfile.cmake", f'include({ROOT}/tests/lib/measure.cmake)\nadd_test(file.a ./starts)\n'
                                          'add_test(file.b sh -c "true; test -z \\"$1\\" -a $# = 1" [ "")\n'
                                          'add_test(fails false)\nadd_test(crashes sh -c "kill -KILL $$")\nadd_test(missing ./nothing)\n')
        self.write("tests/lib/measure", f'#!/bin/sh\nexec {MEASURE} "$@"\n')
        got = [status(ROOT / "tests/suite", "quick", self.directory, "-R", name) for name in ("fails", "crashes", "missing", "file")]
        self.assertEqual([bool(code) for code in got], [True, True, True, False])
        table = subprocess.check_output([ROOT / "tests/layer/times.py", self.directory / "quick.times"], text=True)
        seconds, count, name = table.splitlines()[-1].split()
        self.assertEqual((count, name), ("2", "file"))
        self.assertGreaterEqual(float(seconds), 0.3)

    def test_a_fuzzer_that_runs_nothing_fails(self):
        self.write("corpus/input", "x")
        self.write("fuzzers.txt", f"silent /bin/true {self.directory}/corpus\n")
        self.assertEqual(status(ROOT / "tests/fuzz/run", "--replay", self.directory), 1)

    def test_a_skip_needs_a_reason(self):
        self.write("CTestTestfile.cmake", 'add_test(whole sh -c "exit 77")\nset_tests_properties(whole PROPERTIES SKIP_RETURN_CODE 77)\n'
                                          'add_test(part sh -c "seq 2000; echo \'[  SKIPPED ] case\'")\n')
        self.assertEqual(status(ROOT / "tests/suite", "quick", self.directory), 0)
        reports = self.directory / "quick.xml", self.write("lint.log", "skip go vet: it is not installed\n")
        reasons = ["whole why\n", "part:* why\n", "lint:go-vet why\n"]
        got = [status(ROOT / "tests/layer/skips.py", self.write("list", "".join(r for r in reasons if r != missing)), *reports)
               for missing in (*reasons, None)]
        self.assertEqual(got, [1, 1, 1, 0])

    def test_a_skipped_client_is_a_skip(self):
        for count in 0, 1:
            report = self.write("soak.xml", f'<testcase name="clients"><system-out>9 clients as expected, 0 not, {count} skipped</system-out></testcase>')
            self.assertEqual(status(ROOT / "tests/layer/skips.py", "/dev/null", report), count)

    def test_changes_select_modules_and_their_users(self):
        tests = {name: ROOT / "tests" / directory for name, directory in (
            ("layer", "layer"), ("wire", "unit/wire"), ("queue", "unit/queue"), ("broker", "unit/broker"), ("sim", "harness"),
            ("system_backup.a", "system"), ("system_webhooks.a", "system"), ("system_serving.a", "system"))}
        for path, expected in (("node/commands/backup/save.c", "sim system_backup.a system_serving.a"),
                               ("node/queue/queue.h", "queue broker sim system_backup.a system_webhooks.a system_serving.a"),
                               ("tests/unit/wire/test_message.c", "wire"),
                               ("tests/system/support/webhook_receiver.py", "system_webhooks.a"),
                               ("docs/README.md", ""),
                               ("CMakeLists.txt", " ".join(tests))):
            self.assertEqual(changed.select(tests, [path]), {"layer", *expected.split()}, path)

    def test_a_pin_counts_only_for_its_own_environment(self):
        check = ROOT / "tests/pins/check", self.directory
        self.assertEqual(status(*check), 1)
        self.write("named/requested-1", "Confluent_Kafka[avro]==2.16.2\n")
        self.write("named/lib/python3.11/site-packages/confluent_kafka-2.16.2.dist-info/METADATA", "")
        self.assertEqual(status(*check), 0)
        self.write("indirect/lib/python3.11/site-packages/confluent_kafka-2.16.2.dist-info/METADATA", "")
        self.assertEqual(status(*check), 1)
        self.write("indirect/requested-2", "confluent-kafka==2.16.2\n")
        self.assertEqual(status(*check), 0)

    def test_reach_finds_what_never_runs(self):
        root = self.directory
        for name in (*reach.ENTRY_POINTS, "tests/run"):
            self.write(name, "# tests/forgotten.sh\n")
        cases = self.write("tests/system/cases.py", "def test_listed(): pass\ndef test_forgotten(): pass\nif 1:\n    main()\n")
        self.write("tests/forgotten.sh", "")
        self.write("tests/unit/test_forgotten.c", "")
        tests = {"listed": ["python3", str(cases), "=test_listed"]}
        self.assertEqual(list(reach.check_cases(root, tests)), ["cases.py: test_forgotten never runs"])
        self.write("tests/page.sh", "")
        self.write("generated-documents.txt", "page.md tests/page.sh\n")
        self.assertEqual(list(reach.check_scripts(root, root, tests)), ["tests/forgotten.sh never runs"])
        self.assertEqual(len(list(reach.check_programs(root, tests, {}))), 1)
        found = list(reach.check_suites(root, tests, {"quick": {}}))
        self.assertIn("listed is in 0 suites", found)
        self.assertIn(".ci/soak does not run the suite soak", found)


if __name__ == "__main__":
    unittest.main()
