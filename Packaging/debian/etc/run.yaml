# The repositories that configsync-run.service follows. Name yours, then: systemctl enable --now configsync-run
# All keys: /usr/share/doc/configsync/Documentation/reconciling.md
apiVersion: configsync/v1
sources:
  - name: default
    # A URL, or the path of a repository of the user configsync outside /home and /tmp.
    url: /srv/configsync.git
    branch: main
    interval: 10s
    # For https: a file with a token that may read the repository.
    #credentials: {passwordFile: /etc/configsync/git-token}
