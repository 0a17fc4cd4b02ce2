#!/usr/bin/python3
"""Drives headless Chromium through its DevTools pipe. It can reach only loopback addresses.

Usage: browser.py PROFILE_DIRECTORY. Each line of standard input is a command, answered by one line:

    open URL                         loads a page
    eval EXPRESSION                  the value of JavaScript, as text
    screen WIDTH HEIGHT light|dark   sets the viewport and the system's theme
    shot FILE                        writes a PNG of the whole page
    errors                           the exceptions and policy violations so far
"""
import base64
import fcntl
import json
import os
import subprocess
import sys

FLAGS = ["--headless", "--remote-debugging-pipe", "--disable-gpu", "--hide-scrollbars",
         "--no-first-run", "--no-proxy-server", "--disable-background-networking",
         "--disable-component-update", "--ignore-certificate-errors",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


def pipe_above_standard_descriptors():
    ends = os.pipe()
    moved = [fcntl.fcntl(end, fcntl.F_DUPFD_CLOEXEC, 10) for end in ends]
    for end in ends:
        os.close(end)
    return moved


class Browser:
    def __init__(self, profile):
        commands_in, commands_out = pipe_above_standard_descriptors()
        answers_in, answers_out = pipe_above_standard_descriptors()
        os.dup2(commands_in, 3)
        os.dup2(answers_out, 4)
        sandbox = ["--no-sandbox"] if os.geteuid() == 0 else []  # Chromium has none for root
        self.process = subprocess.Popen(
            ["chromium", *FLAGS, *sandbox, f"--user-data-dir={profile}", "about:blank"],
            pass_fds=(3, 4), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL)
        for descriptor in (3, 4, commands_in, answers_out):
            os.close(descriptor)
        self.commands, self.answers = open(commands_out, "wb", 0), open(answers_in, "rb", 0)
        self.unread, self.n_calls, self.session, self.problems = b"", 0, {}, []
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)
        self.call("Runtime.enable")
        self.call("Log.enable")

    def receive(self):
        while b"\0" not in self.unread:
            more = self.answers.read(1 << 20)
            if not more:
                sys.exit("browser.py: Chromium has ended")
            self.unread += more
        text, self.unread = self.unread.split(b"\0", 1)
        return json.loads(text)

    def call(self, method, **params):
        self.n_calls += 1
        request = {"id": self.n_calls, "method": method, "params": params, **self.session}
        self.commands.write(json.dumps(request).encode() + b"\0")
        while (message := self.receive()).get("id") != self.n_calls:
            event = message.get("params", {})
            if "exceptionDetails" in event or event.get("entry", {}).get("source") == "security":
                self.problems.append(json.dumps(event))
        return message.get("result", {})

    def do_open(self, url):
        return self.call("Page.navigate", url=url).get("errorText", "")

    def do_eval(self, expression):
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True)
        value = result.get("result", {}).get("value", "")
        return value if isinstance(value, str) else json.dumps(value)

    def do_screen(self, arguments):
        width, height, theme = arguments.split()
        self.call("Emulation.setDeviceMetricsOverride", width=int(width), height=int(height),
                  deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": theme}])
        return ""

    def do_shot(self, path):
        size = self.call("Page.getLayoutMetrics")["cssContentSize"]
        image = self.call("Page.captureScreenshot", captureBeyondViewport=True,
                          clip={**size, "scale": 1})
        with open(path, "wb") as file:
            file.write(base64.b64decode(image["data"]))
        return ""

    def do_errors(self, _):
        self.do_eval("0")
        return " ".join(self.problems)

    def close(self):
        self.commands.close()  # Chromium ends with its pipe
        self.process.wait()


def main():
    browser = Browser(sys.argv[1])
    for line in sys.stdin:
        command, _, argument = line.strip().partition(" ")
        print(" ".join(getattr(browser, "do_" + command)(argument).split()), flush=True)
    browser.close()


if __name__ == "__main__":
    main()
