"""A new edition needs only its entry in editions.def and the generated files, and inherits every rule.

tests/containers/templates.py renders the chart with such an edition, which needs Helm."""
import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import layer
from edition_files import ROOT, TABLE, updated, with_trial_edition, years_of

TRIAL = 9999
TABLE_TEXT = (ROOT / TABLE).read_text("utf-8")
YEARS = years_of(TABLE_TEXT)
# The sources that name one edition on purpose, once each: an example, and a released default.
NAME_ONE = ["node/main/conf_table.h", "node/main/dev/process.c"]


class TrialEdition(unittest.TestCase):
    def test_it_has_every_row(self):
        with tempfile.TemporaryDirectory() as directory:
            table, program = Path(directory, TABLE.removeprefix("governance/")), Path(directory, "trial")
            table.parent.mkdir(parents=True)
            table.write_text(with_trial_edition(TABLE_TEXT, TRIAL), "utf-8")
            subprocess.run(["cc", "-std=c11", "-D_GNU_SOURCE", "-I", directory, "-I", "governance", "-o", program,
                            "-ffunction-sections", "-Wl,--gc-sections", "tests/layer/trial_edition.c",
                            "governance/policy/editions/edition.c"], cwd=ROOT, check=True)
            choices = subprocess.check_output([program, str(TRIAL)], text=True)
        self.assertEqual(choices, ", ".join(map(str, [*YEARS, TRIAL])) + " or none\n")

    def test_the_schemas_accept_it(self):
        years = [*YEARS, TRIAL]
        schemas = json.loads(updated("controlplane/api/components.json", years))["schemas"]
        listed = [schema["properties"]["edition"]["enum"] for schema in schemas.values()
                  if "enum" in schema.get("properties", {}).get("edition", {})]
        self.assertEqual(listed, [years, [*years, *map(str, years), "none", None]])
        texts, *numbers = json.loads(updated("deploy/helm/writ/values.schema.json", years))["properties"]["edition"]["anyOf"]
        self.assertEqual((texts["enum"], numbers), (["", "none", *map(str, years), None], [{"const": year} for year in years]))

    def test_no_code_depends_on_a_year(self):
        year = "(?:" + "|".join(map(str, YEARS)) + ")"
        found = []
        for _, path in layer.sources(ROOT):
            text = Path(path).read_text("utf-8")
            if re.search(year, text):
                places = re.findall(rf"\b(?:EDITION_)?{year}\b", layer.NO_CODE.sub("", text))
                places += re.findall(rf'["`]{year}\\?["`]|{year} or none', text)
                found += [str(Path(path).relative_to(ROOT))] * len(places)
        self.assertEqual(sorted(found), NAME_ONE, "use edition_has, or policy/editions/years.h")
        for path in (ROOT / "deploy/helm/writ/templates").iterdir():
            actions = re.findall(r"(?s)\{\{.*?\}\}", path.read_text("utf-8"))
            self.assertEqual([action for action in actions if re.search(rf"\b{year}\b", action)], [], path)


if __name__ == "__main__":
    unittest.main()
