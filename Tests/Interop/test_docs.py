"""The manual: blocks marked `sh tested` run unchanged against a local mesh, and links, anchors and images resolve."""

import os
import re
import subprocess

import markdown_links
import pytest
from meridian import BINARY, Mesh, eventually
from processes import run
from topology import ROOT, Topology

PAGES = sorted(
    page
    for pattern in ("*.md", "docs/**/*.md", "docker/**/*.md", "topologies/**/*.md", "Benchmarks/*.md")
    for page in ROOT.glob(pattern)
)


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


def test_links_anchors_and_images_resolve():
    links = [(page, target) for page in PAGES for target in markdown_links.targets(page.read_text())]
    broken = [f"{page.relative_to(ROOT)}: {target}" for page, target in links if markdown_links.is_broken(target, page)]
    assert links and not broken, "broken links:\n" + "\n".join(broken)


def test_pages_named_in_the_code_exist():
    folders = ("Sources", "docker", "scripts", "Tools", "Benchmarks", "topologies", "Tests/Simulation")
    files = [ROOT / "Makefile", *(file for folder in folders for file in sorted((ROOT / folder).rglob("*")))]
    named = [
        (file, target)
        for file in files
        if file.is_file() and "__pycache__" not in file.parts
        for target in re.findall(r"\bdocs/[\w/-]+\.md(?:#[\w-]+)?", file.read_text(errors="replace"))
    ]
    top = ROOT / "README.md"
    broken = [f"{file.relative_to(ROOT)}: {target}" for file, target in named if markdown_links.is_broken(target, top)]
    assert named and not broken, "missing pages:\n" + "\n".join(broken)


def test_the_link_check_finds_missing_files_anchors_and_images(tmp_path):
    page = tmp_path / "page.md"
    page.write_text(
        "# A bookie's `port`\n## Usage\n## Usage\n```sh\n# Comment\n[code](no.md)\n```\n`[code](no.md)`\n"
        "[a](#a-bookies-port) [b](page.md#usage-1) [c](https://example.com/x.md) [d](#comment) [e](page.md#usage-2)\n"
        '[`f`](other.md) ![g](lag.svg) <img src="mesh.svg">\n\n[h]: gone.md\n'
    )
    broken = {target for target in markdown_links.targets(page.read_text()) if markdown_links.is_broken(target, page)}
    assert broken == {"#comment", "page.md#usage-2", "other.md", "lag.svg", "mesh.svg", "gone.md"}


@pytest.mark.parametrize("name", sorted(page.parent.name for page in ROOT.glob("topologies/*/topology.yaml")))
def test_drill(name, tmp_path):
    (page,) = ROOT.glob("docs/guides/failover.md" if name == "active-standby" else f"topologies/{name}/README.md")
    blocks = re.findall(r"```sh drill\n(.*?)```", page.read_text(), re.S)
    assert blocks
    with Topology(name, tmp_path) as mesh:
        mesh.shell("if meridian tenants list --admin-url http://localhost:18080; then exit 1; fi\n" + "".join(blocks))
        assert "OK" in eventually(lambda: run("lag", "--data", tmp_path / ".meridian"))


def test_every_variable_of_the_compose_files_is_explained():
    used = {
        v
        for name in ("region", "machine")
        for v in re.findall(r"\$\{([A-Z]\w+)", (ROOT / f"docker/{name}.yaml").read_text())
    }
    assert used <= set(re.findall(r"^#?(\w+)=", (ROOT / "docker/.env.example").read_text(), re.M))
