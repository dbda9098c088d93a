openapi: 3.1.0
info:
  title: configsync relay
  version: "1"
  summary: A prefix as typed JSON, with long polling.
  description: |
    `configsync relay` and `configsync dev` serve this API at `--listen-http`. Each request acknowledges the previous
    response, which is how a service takes part in `status`, `wait` and staged rollouts. A response has CORS
    headers only for an origin that `--cors` lists.
externalDocs:
  url: reference/protocols.md#http
servers:
  - url: http://127.0.0.1:2391
# No credentials are needed with --trust-local, or if the cluster has authentication disabled.
security:
  - {}
  - token: []
  - password: []
  - certificate: []

paths:
  /config/v1/{prefix}:
    description: Any method other than GET, HEAD and DELETE gets 405.
    parameters:
      - name: prefix
        in: path
        required: true
        description: |
          The key prefix without its first slash, percent-encoded. It **contains slashes**, which OpenAPI can't express:
          send them as they are, or as `%2F` like a generated client. The final slash is optional.
          With `raw`, this is one key, and must not end with a slash.
        schema: {type: string}
        example: production/api/
    get:
      operationId: getConfig
      summary: Get all keys of a prefix at one revision, or wait for a change.
      parameters: &poll
        - $ref: "#/components/parameters/wait"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/minRevision"
        - $ref: "#/components/parameters/maxStale"
        - $ref: "#/components/parameters/Accept-Encoding"
        - $ref: "#/components/parameters/If-None-Match"
        - $ref: "#/components/parameters/Configsync-Seen"
        - $ref: "#/components/parameters/Configsync-Revision"
        - $ref: "#/components/parameters/Prefer"
        - $ref: "#/components/parameters/Configsync-Instance"
        - $ref: "#/components/parameters/Configsync-Job"
        - $ref: "#/components/parameters/Configsync-Program"
        - $ref: "#/components/parameters/Configsync-Terminal"
        - $ref: "#/components/parameters/Configsync-Process"
        - $ref: "#/components/parameters/Configsync-Worker"
        - $ref: "#/components/parameters/Configsync-Parent"
        - $ref: "#/components/parameters/Configsync-Prefixes"
        - $ref: "#/components/parameters/Configsync-Labels"
        - $ref: "#/components/parameters/Configsync-Using"
        - $ref: "#/components/parameters/Configsync-Reason"
      responses: &versions
        "200": {$ref: "#/components/responses/Config"}
        "304": {$ref: "#/components/responses/NotModified"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "405": {$ref: "#/components/responses/MethodNotAllowed"}
        "409": {$ref: "#/components/responses/Conflict"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/InvalidHTTP"}
    head:
      operationId: headConfig
      summary: The same as GET, without a response body.
      parameters: *poll
      responses: *versions
    delete:
      operationId: deleteInstance
      summary: Deregister an instance that is shutting down. No key is deleted.
      description: |
        Otherwise the instance is listed until the relay's `--record-ttl` expires, and a canary counts as crashed. Send
        the same headers as in a poll, so that a last rejection is reported. `Configsync-Instance` or `Configsync-Job` is required.
      parameters:
        - $ref: "#/components/parameters/Configsync-Instance"
        - $ref: "#/components/parameters/Configsync-Job"
        - $ref: "#/components/parameters/Configsync-Program"
        - $ref: "#/components/parameters/Configsync-Terminal"
        - $ref: "#/components/parameters/Configsync-Exit"
        - $ref: "#/components/parameters/Configsync-Outcome"
        - $ref: "#/components/parameters/If-None-Match"
        - $ref: "#/components/parameters/Configsync-Seen"
        - $ref: "#/components/parameters/Configsync-Process"
        - $ref: "#/components/parameters/Configsync-Worker"
        - $ref: "#/components/parameters/Configsync-Parent"
        - $ref: "#/components/parameters/Configsync-Prefixes"
        - $ref: "#/components/parameters/Configsync-Labels"
        - $ref: "#/components/parameters/Configsync-Using"
        - $ref: "#/components/parameters/Configsync-Reason"
      responses:
        "204":
          description: The instance is deregistered, or was unknown.
          headers: &common
            Cache-Control: {$ref: "#/components/headers/Cache-Control"}
            Configsync-Stale: {$ref: "#/components/headers/Configsync-Stale"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/InvalidHTTP"}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: A token from the cluster's `/v3/auth/authenticate`, or an OIDC token. The word `Bearer` is optional.
    password:
      type: http
      scheme: basic
      description: A user of the cluster. The relay logs in, and does so again when the token is no longer valid.
    certificate:
      type: mutualTLS
      description: A client certificate that names a user, signed by a CA in the relay's `--trusted-ca-file`.

  schemas:
    Instance:
      type: string
      description: At most 256 bytes, and unique for the user and the prefix.
      minLength: 1
      maxLength: 256
      examples: [api-7, "web-3:4711"]
    Error:
      type: object
      required: [error]
      properties:
        error: {type: string, description: A message for humans.}

  parameters:
    wait:
      name: wait
      in: query
      description: |
        How long to wait while the version equals `If-None-Match`. A duration above 5 minutes is capped. Set the client's
        timeout higher. A wait of 30 seconds or more ends 2 seconds early, to stay below a proxy's timeout. An unknown
        query parameter gets 400.
      schema: {type: string, default: 0s}
      example: 60s
    raw:
      name: raw
      in: query
      description: Get the bytes of one key instead of a prefix as JSON. Write `raw` or `raw=true`.
      schema: {type: string, enum: ["", "true"]}
    minRevision:
      name: minRevision
      in: query
      description: |
        The oldest acceptable revision. If the relay doesn't reach it within `wait`, the response is 503. That also
        applies after a restore has lowered the cluster's revision.
      schema: {type: integer, format: int64, minimum: 0}
    maxStale:
      name: maxStale
      in: query
      description: The longest acceptable time since the replica was known to be current. Beyond it, a stale relay gives 503.
      schema: {type: string}
      example: 5m
    Accept-Encoding:
      name: Accept-Encoding
      in: header
      description: With `gzip`, a body of 1,024 bytes or more is compressed.
      schema: {type: string}
    If-None-Match:
      name: If-None-Match
      in: header
      description: |
        The last ETag received, even if the service rejected that version. In a list, any ETag can match, and the first
        is the one acknowledged. A `W/` prefix and a suffix such as `-gzip`, which proxies add, are ignored.
        `Configsync-Seen` takes precedence, and `Configsync-Using` is the fallback. If all three are absent or empty, a
        known instance counts as restarted, and a canary as crashed.
      schema: {type: string}
    Configsync-Seen:
      name: Configsync-Seen
      in: header
      description: The same value as `If-None-Match`. Send both, because a caching proxy may drop or replace that header.
      schema: {type: string}
    Configsync-Revision:
      name: Configsync-Revision
      in: header
      description: |
        The `Configsync-Revision` of the last 200 response, or a higher one from a later 304. A stale relay sends another
        version only if it has reached this revision. Without the header, it sends none to a client that has an ETag.
        It can always withdraw a candidate that it has served. Unlike `minRevision`, this header allows a restore to lower
        the cluster's revision.
      schema: {type: integer, format: int64}
    Configsync-Exit:
      name: Configsync-Exit
      in: header
      description: |
        How the exit counts in a rollout. Without the header, or with an unknown value, it is a clean exit.

        - `failure`: the service exits because of an error. A canary counts as crashed.
        - `planned`: a worker exits without a sign of harm, as after `--max-requests` or at shutdown. This is not a fault,
          but the exit of its server's last process can restart the bake.
        - `unhealthy`: a worker exits cleanly, but has timed out, exceeded a memory limit, or left a task unfinished.
          This is a fault.
      schema: {type: string}
      example: failure
    Configsync-Outcome:
      name: Configsync-Outcome
      in: header
      description: |
        How the exit counts for the live keys.

        - `error`: the client has seen an error, such as an uncaught exception. This is a failure of the program.
        - `clean`: a normal exit. A job's finished run clears its program's failure. Otherwise it has no effect.
        - `unknown`: the client can't see the cause. This has no effect.

        With any of them, the sign-off of `NAME:PID` also covers its workers, if its `Configsync-Parent` is its own PID.
      schema: {type: string, enum: [clean, error, unknown]}
    Prefer:
      name: Prefer
      in: header
      description: With `commit`, the response has `Configsync-Commit` if the relay knows the commit.
      schema: {type: string}
      example: commit
    Configsync-Job:
      name: Configsync-Job
      in: header
      description: |
        The name of a job, which sends this instead of `Configsync-Instance`. It gets only live keys, is never a canary, and
        doesn't count for `wait`, but its prefix has had a consumer.
      schema: {$ref: "#/components/schemas/Instance"}
    Configsync-Program:
      name: Configsync-Program
      in: header
      description: The name of the instance's program. A rollout selects a canary for each program of a prefix.
      schema: {type: string, pattern: '^[A-Za-z0-9._-]{1,63}$'}
      example: worker
    Configsync-Terminal:
      name: Configsync-Terminal
      in: header
      description: The instance runs in a terminal's foreground, and is a visitor beside instances that don't.
      schema: {type: string, enum: ["true"]}
    Configsync-Instance:
      name: Configsync-Instance
      in: header
      description: |
        The instance's name in `status`, `wait` and rollouts. Processes that differ in a final `:PID` are selected one after another.
        Without the header, or without permission to write the prefix's consumer records, the caller gets only live keys
        and is not listed. A canary must also be allowed to read the prefix under `.candidate:`.
      schema: {$ref: "#/components/schemas/Instance"}
    Configsync-Process:
      name: Configsync-Process
      in: header
      description: |
        A random ID of the process. Create a new one after a fork. Two processes with the same name then stay distinct, and
        those named `NAME:PID` are one instance. A restart shows only once the previous process has been silent for the
        relay's `--record-ttl`.
      schema: {type: string}
    Configsync-Worker:
      name: Configsync-Worker
      in: header
      description: |
        With `Configsync-Process`, a worker sends its server's ID here, or `true` if it doesn't know that. A rollout counts
        a server with its workers once.
      schema: {type: string}
    Configsync-Prefixes:
      name: Configsync-Prefixes
      in: header
      description: |
        Up to 64 other prefixes that the process follows, percent-encoded and separated by commas. It is then a canary for
        all of them together.
      schema: {type: string}
      example: /production/shared/
    Configsync-Parent:
      name: Configsync-Parent
      in: header
      description: |
        The PID in the name of the process that this one is a worker of, or 0 if that name has none. Instances with the
        same name before any `#` or `:PID`, and the same parent are selected as canaries together.
      schema: {type: integer, minimum: 0}
    Configsync-Labels:
      name: Configsync-Labels
      in: header
      description: Labels for the steps of a rollout, in at most 1,024 bytes. They override the relay's `--label` by key.
      schema: {type: string, maxLength: 1024}
      example: zone=a,rack=2
    Configsync-Using:
      name: Configsync-Using
      in: header
      description: |
        The ETag of the version in use; empty if the service has accepted none. If it differs from `If-None-Match`, the
        service has rejected that version. If the header is absent, the service has accepted it.
      schema: {type: string}
    Configsync-Reason:
      name: Configsync-Reason
      in: header
      description: |
        Why the service rejected the version, as percent-encoded UTF-8. Ignored unless there is a rejection. The relay
        redacts secrets that it quotes verbatim, except very short ones. If the prefix has secrets, it omits a reason that
        has part of one, also in base64 or hex, or has escapes, more than 16 digits, or a word of more than 24 characters.
      schema: {type: string}
      example: pool.size%20must%20be%20positive

  headers:
    ETag:
      description: |
        A hash of the content, equal on all relays. It covers a secret's revision instead of its value. A candidate's ETag
        has a suffix that identifies the canary's process. A 304 may add or remove the suffix.
      required: true
      schema: {type: string, pattern: '^"[0-9a-f]{32}(-p[0-9]+)?"$'}
    Configsync-Revision:
      description: A store revision at which the prefix had this content. It may differ between relays for the same ETag.
      required: true
      schema: {type: integer, format: int64}
    Configsync-Stale:
      description: Seconds since the replica was last known to be current. Present only while the relay is out of sync.
      schema: {type: integer, minimum: 0}
    Configsync-Candidate:
      description: The commit of a rollout's candidate, which may be withdrawn. Absent if the version is live.
      schema: {type: string}
    Configsync-Candidate-TTL:
      description: The seconds for which a canary may keep the candidate without another response. This is the source's `selectionTTL`.
      schema: {type: integer, minimum: 0}
    Configsync-Live:
      description: |
        The tag of the current live version, sent with a candidate. When the candidate expires, return to your last live
        version only if its ETag contains this tag, since an older one may have a rotated secret.
      schema: {type: string}
    Configsync-Commit:
      description: |
        The full ID of the version's commit, in response to `Prefer: commit`. Absent while it is unknown, or if the relay's user
        may not read `/.configsync/sources/`. A later 304 may add it.
      schema: {type: string}
    Configsync-Types:
      description: Present if the JSON types are guessed, because the relay's user may not read the type marks. The string "1.10" may then arrive as a number.
      schema: {type: string, const: guessed}
    Content-Encoding:
      description: Present if the body is compressed.
      schema: {type: string, const: gzip}
    Cache-Control:
      schema: {type: string, const: no-store}

  responses:
    Config:
      description: A version other than `If-None-Match`. A canary gets the candidate, and the live version after rejecting it.
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Configsync-Revision: {$ref: "#/components/headers/Configsync-Revision"}
        Configsync-Candidate: {$ref: "#/components/headers/Configsync-Candidate"}
        Configsync-Candidate-TTL: {$ref: "#/components/headers/Configsync-Candidate-TTL"}
        Configsync-Live: {$ref: "#/components/headers/Configsync-Live"}
        Configsync-Commit: {$ref: "#/components/headers/Configsync-Commit"}
        Configsync-Types: {$ref: "#/components/headers/Configsync-Types"}
        Content-Encoding: {$ref: "#/components/headers/Content-Encoding"}
        Configsync-Stale: {$ref: "#/components/headers/Configsync-Stale"}
        Cache-Control: {$ref: "#/components/headers/Cache-Control"}
      content:
        application/json:
          schema:
            type: object
            description: The keys as `render --format json` writes them, with their types from Git, and secrets in plaintext.
          example: {pool: {size: 10}, version: "1.10"}
        application/octet-stream:
          schema:
            description: With `raw`, the key's bytes.
    NotModified:
      description: |
        The version still equals `If-None-Match` at the end of `wait`. The wait ends early if the relay shuts down or
        goes stale. A canary's wait ends after a third of `--record-ttl`, or when the rollout checks that it is alive.
      headers:
        ETag: {$ref: "#/components/headers/ETag"}
        Configsync-Revision: {$ref: "#/components/headers/Configsync-Revision"}
        Configsync-Candidate: {$ref: "#/components/headers/Configsync-Candidate"}
        Configsync-Candidate-TTL: {$ref: "#/components/headers/Configsync-Candidate-TTL"}
        Configsync-Live: {$ref: "#/components/headers/Configsync-Live"}
        Configsync-Commit: {$ref: "#/components/headers/Configsync-Commit"}
        Configsync-Stale: {$ref: "#/components/headers/Configsync-Stale"}
        Cache-Control: {$ref: "#/components/headers/Cache-Control"}
    BadRequest:
      description: The path, the query, `Configsync-Instance` or `Configsync-Labels` is invalid, or a DELETE names no instance.
      headers: *common
      content: &error
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Unauthorized:
      description: The credentials are missing, invalid or expired.
      headers:
        WWW-Authenticate:
          schema: {type: string, const: Bearer}
        Cache-Control: {$ref: "#/components/headers/Cache-Control"}
        Configsync-Stale: {$ref: "#/components/headers/Configsync-Stale"}
      content: *error
    Forbidden:
      description: |
        The user may not read the whole prefix, or its secrets. A request with an `Origin` or `Host` that isn't allowed
        is refused in plain text, which names `--cors` or `--host-whitelist`.
      headers: *common
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
        text/plain:
          schema: {type: string}
    NotFound:
      description: >-
        The prefix is outside the relay's `--prefix`, or has no keys. With `If-None-Match`, a request for a prefix
        without keys first waits for some. With `raw`, the same applies to a missing key.
      headers: *common
      content: *error
    MethodNotAllowed:
      description: The response to any method other than GET, HEAD and DELETE.
      headers:
        Allow:
          schema: {type: string, const: "GET, HEAD, DELETE"}
        Cache-Control: {$ref: "#/components/headers/Cache-Control"}
        Configsync-Stale: {$ref: "#/components/headers/Configsync-Stale"}
      content: *error
    Conflict:
      description: A later request, which may be a DELETE, has the same `Configsync-Instance`.
      headers: *common
      content: *error
    Unprocessable:
      description: The keys can't be represented as JSON, for example because a value is not UTF-8. Read it with `raw`.
      headers: *common
      content: *error
    Unavailable:
      description: |
        The relay has no replica yet, does not hold a secret of the prefix, can't authenticate the caller during an outage,
        is shutting down, or has reached a limit. At a limit, the message names the flag that raises it.
        The relay also gives 503 if it can't meet `minRevision` or `maxStale`, or if it is stale and its version may be
        older than the client's. A starting relay gives a canary 503 until its first attempt to reach the cluster ends.
      headers:
        Retry-After:
          description: Seconds to wait before a retry.
          schema: {type: integer, const: 1}
        Cache-Control: {$ref: "#/components/headers/Cache-Control"}
        Configsync-Stale: {$ref: "#/components/headers/Configsync-Stale"}
      content: *error
    InvalidHTTP:
      description: The HTTP server refused a malformed or oversized request, for example with 413 or 431.
