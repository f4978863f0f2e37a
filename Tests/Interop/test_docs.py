"""The manual: its blocks marked `sh tested` run as they stand against a local mesh, and its links lead somewhere."""

import os
import pathlib
import re
import subprocess

import pytest
from meridian import BINARY, Mesh

ROOT = pathlib.Path(__file__).parents[2]
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/*.md")])


def commands(page):
    return "".join(re.findall(r"```sh tested\n(.*?)```", page.read_text(), re.S))


@pytest.mark.parametrize("page", [page for page in PAGES if commands(page)], ids=lambda page: page.stem)
def test_commands_run(page, tmp_path):
    mesh = Mesh(tmp_path)
    mesh.up()
    try:
        (tmp_path / ".meridian").symlink_to(mesh.data)
        service, admin = mesh.url("us"), mesh.admin_url("us")
        script = commands(page).replace("pulsar://localhost:16650", service).replace("http://localhost:18080", admin)
        first = (
            f'meridian() {{ "{BINARY}" "$@"; }}\nfor m in a b c d; do meridian produce demo/orders/created $m; done\n'
        )
        environment = {**os.environ, "MERIDIAN_SERVICE_URL": service, "MERIDIAN_ADMIN_URL": admin}
        subprocess.run(["bash", "-exc", first + script], cwd=tmp_path, env=environment, timeout=120, check=True)
    finally:
        mesh.down()


def test_links_lead_somewhere():
    links = [(page, link) for page in PAGES for link in re.findall(r"\]\(([^):#]+)[#)]", page.read_text())]
    assert links and [(page.name, link) for page, link in links if not (page.parent / link).exists()] == []
