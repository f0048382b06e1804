# SPDX-License-Identifier: Apache-2.0
"""Installs the package into new virtual environments."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.live

ROOT = Path(__file__).parents[2]
USE = """
import pathlib, sys
import gust, gust.testing, gust_state

class Count(gust.StatefulBolt):
    def process(self, tup):
        self.emit(self.state.add(tup[0]))

assert gust.testing.BoltRunner(Count(), state={"a": 1}).send("a") == [[2]]
assert all(module.__file__.startswith(sys.prefix) for module in (gust, gust_state))
assert pathlib.Path(gust.__file__).with_name("py.typed").exists()
"""


def install_and_use(directory, *arguments):
    subprocess.run([sys.executable, "-m", "venv", directory / "venv"], check=True)
    subprocess.run([directory / "venv/bin/pip", "install", "--quiet", *arguments], check=True)
    subprocess.run([directory / "venv/bin/python", "-I", "-c", USE], check=True)


def test_from_the_wheel(tmp_path):
    subprocess.run([ROOT / "scripts/python-wheel", tmp_path, "1.2.3+20260101.gabc"], check=True)
    install_and_use(tmp_path, "--no-index", tmp_path / "gust_stream-1.2.3+20260101.gabc-py3-none-any.whl")


def test_from_a_git_url(tmp_path):
    """This installs the last commit, not the working tree."""
    commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=ROOT, text=True).strip()
    install_and_use(tmp_path, f"gust-stream @ git+file://localhost{ROOT}@{commit}#subdirectory=python")
