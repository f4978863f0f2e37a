"""A user of the console's actions."""

import requests

from guarded import bearer
from meridian import eventually


class Actions:
    def __init__(self, admin_url, token=None, ca=True):
        self.url = admin_url + "/meridian/v1/console/actions"
        self.options = {
            "headers": bearer(token) if token else {},
            "verify": ca,
            "timeout": 90,
            "allow_redirects": False,
        }

    def post(self, route, action, status=200, **fields):
        answer = requests.post(f"{self.url}/{route}", json={"action": action} | fields, **self.options)
        print(route, answer.text)
        assert answer.status_code == status, answer.text
        return answer.json()

    def plan(self, action, **fields):
        return self.post("plan", action, **fields)

    def refusal(self, action, status=409, **fields):
        """Asserts that both routes refuse, and returns all findings."""
        plan = self.plan(action, **fields)
        assert not plan["canRun"] and plan["command"] and plan["whyNot"] == plan["findings"][0]["text"], plan
        self.post("run", action, status, **fields)
        return "\n".join(finding["text"] for finding in plan["findings"])

    def start(self, action, **fields):
        return self.post("run", action, **fields)["id"]

    def get(self, run):
        return requests.get(self.url, params={"id": run}, **self.options)

    def finish(self, run, state="succeeded"):
        eventually(lambda: self.get(run).json()["state"] != "running", within=90, what="the action ends")
        status = self.get(run).json()
        print(status)
        assert status["state"] == state, status
        return status

    def run(self, action, state="succeeded", **fields):
        return self.finish(self.start(action, **fields), state)
