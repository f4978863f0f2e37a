// The frame of every page.

import { closeAction, drawAction } from "./action-dialog.js";
import { token } from "./api.js";
import { h, render, visible } from "./dom.js";
import { mesh } from "./mesh.js";
import { bookiePage, bookiesPage } from "./page-bookies.js";
import { brokerPage, brokersPage } from "./page-brokers.js";
import { findingsPage } from "./page-findings.js";
import { linkPage } from "./page-link.js";
import { namespacePage, namespacesPage } from "./page-namespaces.js";
import { overviewPage } from "./page-overview.js";
import { subscriptionPage } from "./page-subscription.js";
import { topicPage, topicsPage } from "./page-topics.js";
import { transactionsPage } from "./page-transactions.js";
import { href, route } from "./router.js";
import { needsToken, session, signInForm, signOut } from "./session.js";
import { badge, STATES } from "./states.js";
import { stored } from "./storage.js";
import { redraw, start } from "./store.js";
import { button, loaded, notice } from "./widgets.js";

// The first page of a section is the one in the navigation.
const SECTIONS = [
  { title: "Overview", pages: { "": overviewPage, link: linkPage } },
  { title: "Namespaces", pages: { namespaces: namespacesPage, namespace: namespacePage } },
  { title: "Topics", pages: { topics: topicsPage, topic: topicPage, subscription: subscriptionPage, transactions: transactionsPage } },
  { title: "Brokers", pages: { brokers: brokersPage, broker: brokerPage }, needsObserver: true },
  { title: "Bookies", pages: { bookies: bookiesPage, bookie: bookiePage }, needsObserver: true },
  { title: "Findings", pages: { findings: findingsPage } },
];

const theme = stored("localStorage", "meridian.theme");
const focusMain = () => document.querySelector("main").focus({ preventScroll: true });

function draw() {
  const { page, parameters } = route();
  const section = SECTIONS.find(({ pages }) => Object.hasOwn(pages, page));
  const user = needsToken() ? null : session().data;
  document.documentElement.dataset.theme = theme.get() ?? "";
  document.title = visible([user && section?.title, user?.region, "Meridian"].filter(Boolean).join(" · "));
  if (!user) closeAction();
  render(document.getElementById("app"), [
    button("Skip to content", focusMain, { class: "skip" }),
    topBar(user, section, page),
    h("main", { key: location.hash, tabindex: -1 }, content(user, section?.pages[page], parameters)),
  ]);
  drawAction();
}

function content(user, view, parameters) {
  if (needsToken()) return signInForm();
  if (!user) return loaded(session());
  if (!view) return notice(STATES.unknown, "There is no such page.");
  try {
    return view(parameters);
  } catch (error) {
    // Leaving the previous drawing in place would show old figures as current.
    reportError(error);
    return notice(STATES.unknown, `Failed to show this page: ${error.message}`);
  }
}

function topBar(user, current, page) {
  const isDark = theme.get() ? theme.get() === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  const switchTheme = () => {
    theme.set(isDark ? "light" : "dark");
    redraw();
  };
  const health = user && mesh().data;
  const needsAttention = page !== "" && health && !["good", "plain"].includes(health.state.tone);
  return h("header", { class: "top" },
    h("a", { class: "brand", href: href(""), "aria-label": "Meridian" },
      h("img", { src: "icon.svg", alt: "", width: 26, height: 26 }), h("span", {}, "Meridian")),
    user && h("nav", { "aria-label": "Sections" },
      SECTIONS.filter((section) => user.observes || !section.needsObserver).map((section) =>
        h("a", { href: href(Object.keys(section.pages)[0]), "aria-current": section === current && "page" }, section.title))),
    h("div", { class: "tools" },
      needsAttention && h("a", { href: href(""), title: health.title }, badge({ ...health.state, label: "Mesh" })),
      user && h("span", { class: "identity" }, user.role ? `${user.role} in ` : "Region ", h("b", {}, user.region)),
      button(isDark ? "Light" : "Dark", switchTheme, { key: "theme", title: "Switch the theme" }),
      token.get() && button("Sign out", () => signOut())));
}

addEventListener("unauthenticated", ({ detail }) => signOut(detail));
addEventListener("resize", redraw);
addEventListener("hashchange", () => {
  redraw();
  queueMicrotask(focusMain);
  scrollTo(0, 0);
});
addEventListener("keydown", (event) => {
  const search = document.querySelector("input[type=search]");
  if (event.key !== "/" || !search || event.target.closest("input, dialog")) return;
  event.preventDefault();
  search.focus();
});
start(draw);
