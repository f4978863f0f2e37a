"""Opens the console in Debian's `chromium`. Import the fixtures `browser` and `visit`.

With MERIDIAN_SCREENSHOTS set to a directory, `Tab.look` saves each page in both themes and at phone width.
"""

import os
import pathlib
import shutil
import urllib.parse

import pytest
from playwright.sync_api import expect, sync_playwright

DESKTOP, PHONE = {"width": 1360, "height": 900}, {"width": 375, "height": 760}
TIMEOUT_MS = 60_000

expect.set_options(timeout=TIMEOUT_MS)


class Tab:
    """One user's tab. `faults` collects script errors, policy violations, dialogs and requests to other origins."""

    def __init__(self, browser, url, **options):
        self.url, self.faults = url, []
        self.context = browser.new_context(viewport=DESKTOP, **options)
        self.context.set_default_timeout(TIMEOUT_MS)
        self.page = self.context.new_page()
        self.main, self.dialog = self.page.get_by_role("main"), self.page.get_by_role("dialog")
        self.title = self.main.get_by_role("heading", level=1)
        self.page.on("pageerror", lambda error: self.faults.append(error.stack))
        self.page.on("dialog", lambda dialog: (self.faults.append(dialog.message), dialog.dismiss()))
        self.page.on("request", lambda request: request.url.startswith(f"{url}/") or self.faults.append(request.url))
        self.page.on("console", self.logged)
        self.page.goto(f"{url}/console")

    def logged(self, message):
        if message.type == "error" and not message.text.startswith("Failed to load resource"):
            self.faults.append(message.text)

    def go(self, page, **parameters):
        self.page.goto(f"{self.url}/console/#/{page}?{urllib.parse.urlencode(parameters)}")

    def sign_in(self, token):
        self.page.get_by_label("Token").fill(token)
        self.page.keyboard.press("Enter")

    def card(self, title):
        return self.page.get_by_role("region", name=title, exact=True)

    def rows(self, title):
        return self.card(title).locator("tbody tr")

    def follow(self, text):
        self.page.get_by_role("link", name=text, exact=True).first.click()

    def press(self, text):
        self.page.get_by_role("button", name=text, exact=True).click()

    def confirm(self, text, command):
        """Confirms the plan in the open dialog, and waits for the action to succeed."""
        expect(self.dialog.locator("code")).to_contain_text(command)
        self.press(text)
        expect(self.dialog.locator(".badge.good, .badge.bad, [role=alert]")).to_be_visible()
        assert self.dialog.locator(".badge").all_inner_texts() == ["Done"], self.dialog.inner_text()

    def look(self, name):
        """Checks that the page is complete and fits a phone."""
        expect(self.main).not_to_contain_text("Loading…")
        text = self.page.inner_text("body")
        assert not [word for word in ("undefined", "NaN", "[object") if word in text], text
        self.save(name)
        self.page.emulate_media(color_scheme="dark")
        self.save(f"{name}-dark")
        self.page.emulate_media(color_scheme="light")
        self.page.set_viewport_size(PHONE)
        self.save(f"{name}-phone")
        assert self.page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
        self.page.set_viewport_size(DESKTOP)

    def save(self, name):
        if directory := os.environ.get("MERIDIAN_SCREENSHOTS"):
            # Hiding the caret would need an inline style.
            path = pathlib.Path(directory) / f"{name}.png"
            self.page.screenshot(path=path, full_page=not self.dialog.is_visible(), caret="initial")


@pytest.fixture(scope="module")
def browser():
    if not (chromium := shutil.which("chromium")):
        pytest.skip("chromium is not installed")
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=chromium, args=["--no-proxy-server", "--disable-gpu"])
        yield browser
        browser.close()


@pytest.fixture
def visit(browser):
    tabs = []

    def visit(url, **options):
        tabs.append(Tab(browser, url, **options))
        return tabs[-1]

    yield visit
    found = [(tab.faults, tab.context.cookies()) for tab in tabs]
    for tab in tabs:
        tab.context.close()
    assert found == [([], [])] * len(tabs), found
