"""What a person does with a browser: opens URL, logs in as NAME wherever a form asks for it, and agrees to what follows.

usage: browser.py COOKIES URL NAME

COOKIES is a file that keeps the cookies, for curl -b as well. Prints the last page.
"""
import html.parser
import http.cookiejar
import os
import sys
import urllib.parse
import urllib.request

FORMS_MAX = 8


class Form(html.parser.HTMLParser):
    """The first form of a page."""

    def __init__(self, page):
        super().__init__()
        self.action = None
        self.fields = {}
        self.feed(page)

    def handle_starttag(self, tag, attrs):
        attrs = dict(attrs)
        if tag == "form" and self.action is None:
            self.action = attrs.get("action", "")
        if tag == "input" and attrs.get("name"):
            self.fields.setdefault(attrs["name"], attrs.get("value") or "")


def main():
    cookies, url, name = sys.argv[1:]
    jar = http.cookiejar.MozillaCookieJar(cookies)
    if os.path.exists(cookies):
        jar.load(ignore_discard=True)
    browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(jar))
    answer = browser.open(url)
    page = answer.read().decode()
    for _ in range(FORMS_MAX):
        form = Form(page)
        if form.action is None:
            break
        for field in ("login", "password"):
            if field in form.fields:
                form.fields[field] = name
        url = urllib.parse.urljoin(answer.url, form.action)
        answer = browser.open(url, urllib.parse.urlencode(form.fields).encode())
        page = answer.read().decode()
    jar.save(ignore_discard=True)
    print(page)


if __name__ == "__main__":
    main()
