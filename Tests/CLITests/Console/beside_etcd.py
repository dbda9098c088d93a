"""Looks at the screens of etcd.sh."""

from browser import opened, shell, shows, use, visit

with opened() as page:
    visit(page, "/cluster", "1 of 1 members healthy")
    visit(page, "/commits/" + shell("git rev-parse HEAD"), "+1 added ~1 changed \u22121 removed")
    use(page, "Roll back")
    shows(page, "Rolling back changes 3 keys", "configsync rollback")
    assert page.get_by_text("Open pull request").count() == 0
    visit(page, "/keys/web/token", "(sealed)")
    assert "canary" not in page.content()
    visit(page, "/keys/api/a", "api.yaml:1")
    shell("sed -i 's/a: 2/a: 3/' api.yaml; git commit -am 'The third value'")
    shows(page, "Last change: The third value")
