// Calls the admin API with the user's own token.

import { query } from "./router.js";
import { stored } from "./storage.js";

export const token = stored("sessionStorage", "meridian.token");

/** Throws an error with the HTTP `status`, which is undefined if there was no answer. */
export async function call(path, parameters = {}, { body, timeoutMs = 30000 } = {}) {
  const presented = token.get();
  const headers = { Accept: "application/json" };
  if (presented) headers.Authorization = `Bearer ${presented}`;
  if (body) headers["Content-Type"] = "application/json";
  let response;
  try {
    response = await fetch(`../meridian/v1/console/${path}${query(parameters)}`, {
      method: body ? "POST" : "GET",
      body: body && JSON.stringify(body),
      headers,
      cache: "no-store",
      redirect: "error",
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (response.ok) return await response.json();
  } catch {
    throw new Error("The broker did not answer.");
  }
  const reason = (await response.json().catch(() => null))?.reason ?? `HTTP ${response.status}`;
  if (response.status === 401 && presented === token.get()) {
    dispatchEvent(new CustomEvent("unauthenticated", { detail: presented ? reason : "" }));
  }
  throw Object.assign(new Error(reason), { status: response.status });
}
