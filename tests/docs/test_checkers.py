#!/usr/bin/env python3
"""Shows that the manual's checkers reject what they should, and checks the packaged manual."""
import subprocess
import tempfile
import unittest
from pathlib import Path

import check_pages
import pages


class Checkers(unittest.TestCase):
    def test_each_kind_of_problem_is_reported(self):
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory)
            (root / "docs").mkdir()
            (root / "README.md").write_text(
                "[a](docs/b.md) [b](docs/a.md#the-ttl-option)\n[c](docs/a.md#no)\n[d](no.md)\n")
            (root / "docs/README.md").write_text("[a](a.md)\n")
            (root / "docs/a.md").write_text(f"# The `ttl` option\n{'x' * 101}\n|{'x' * 101}|\n")
            (root / "docs/b.md").write_text("# B\n")
            (root / "src").mkdir()
            (root / "src/README.md").write_text("x" * 101)
            self.assertEqual(list(check_pages.problems(root)), [
                "README.md:2: link to docs/a.md#no: no such heading",
                "README.md:3: link to no.md: no such file",
                "docs/a.md:2: 101 columns, the limit is 100",
                "docs/b.md:1: docs/README.md does not list this page",
                "src/README.md:1: 101 columns, the limit is 100"])

    def test_output_differs_only_in_widths_and_wildcards(self):
        self.assertTrue(pages.output_matches(" a | b\n---+---\n", "a   | b\n-----+--\n\n"))
        self.assertTrue(pages.output_matches("id ...\n...\nend\n", "id 7\nx\ny\nend\n"))
        self.assertFalse(pages.output_matches("1\n", "12\n"))
        self.assertFalse(pages.output_matches("1\n", "1\n2\n"))
        self.assertFalse(pages.output_matches("id ...\n", "id 7\nERROR\n"))

    def test_directives_apply_to_the_next_example_only(self):
        found = pages.examples("<!-- test: skip needs root -->\n```sh\na\n```\n"
                               "<!-- test: on 2 3 -->\n```sh\nb\n```\n"
                               "```sql\nc\n```\n```output\nd\n```\n")
        self.assertEqual([(e.code, e.hosts, e.shown) for e in found],
                         [("b\n", [2, 3], None), ("c\n", [1], "d\n")])

    def test_examples_cannot_be_left_out_by_mistake(self):
        for text in ("```\na\n```\n", "<!-- test: skip -->\n", "```sh\na\n", "```output\n```\n",
                     "<!-- test: skip needs\nroot -->\n"):
            with self.assertRaises(ValueError):
                pages.examples(text)


class PackagedManual(unittest.TestCase):
    def test_only_links_to_the_source_are_removed(self):
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory)
            subprocess.run([pages.ROOT / "tools/package/copy-manual", root], check=True)
            self.assertEqual([(page.name, *problem) for page in root.rglob("*.md")
                              for problem in check_pages.broken_links(page)], [])
            self.assertIn("](docs/README.md)", (root / "README.md").read_text())
            self.assertIn("(`txn/README.md` in the source)",
                          (root / "docs/architecture.md").read_text())


if __name__ == "__main__":
    unittest.main()
