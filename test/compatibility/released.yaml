# Written by released.test.ts. shape.ts explains the notation.

release: 0.1.0
settings:
  data: [up, primary, node]
  host: [up, primary, node]
  port: [up, primary, node]
  publicUrls: [up, primary, node]
  trustedProxies: [up, primary, node]
  tlsCert: [primary, node]
  tlsKey: [primary, node]
  httpEngine: [up, primary, node]
  cacheMemory: [up, primary, node]
  logLevel: [up, primary, node]
  anonymous: [up, primary, node]
  formats: [up, primary, node, client]
  secondFactor: [up, primary]
  tokenDays: [up, primary]
  tokenMaxDays: [up, primary]
  passwordList: [up, primary]
  apply: [up, primary]
  syslog: [up, primary]
  smtpUrl: [up, primary]
  mailFrom: [up, primary]
  breakGlass: [up, primary]
  loginsPerMinute: [up, primary, node]
  apiPerMinute: [up, primary, node]
  downloadsPerMinute: [up, primary, node]
  maxUploadBytes: [up, primary, node]
  reverifySeconds: [up, primary, node]
  scrubRate: [up, primary, node]
  drainSeconds: [primary, node]
  joinSecret: [primary, node]
  fleetPort: [up, primary]
  fleetHost: [up, primary]
  fleetUrl: [up, primary, node]
  databaseUrl: [up, primary]
  primariesSecret: [primary]
  primaryAddress: [primary]
  adminPassword: [up, primary]
  restoreDays: [up, primary]
  garbageRate: [up, primary]
  storage: [up, primary]
  storageAllow: [up, primary]
  storageCacheBytes: [up, primary]
  readImages: [up, primary]
  storageRedirects: [up, primary]
  importFolder: [up, primary]
  backup: [up, primary]
  backupKeep: [up, primary]
  backupAlarmHours: [up, primary]
  upstreamAllow: [up, primary]
  remoteCacheBytes: [up, primary]
  upstreamProxy: [up, primary, HTTPS_PROXY, https_proxy, HTTP_PROXY, http_proxy]
  upstreamNoProxy: [up, primary, NO_PROXY, no_proxy]
  upstreamCa: [up, primary]
  strictMirror: [up, primary]
  upstreamConnectSeconds: [up, primary]
  upstreamFirstByteSeconds: [up, primary]
  upstreamIdleSeconds: [up, primary]
  upstreamRequestsPerSecond: [up, primary]
  join: [node]
  name: [node]
  cacheBytes: [up, node]
  meshHost: [up, node]
  meshPort: [node]
  bulkPort: [node]
  site: [node]
  region: [node]
  hub: [node]
  uploadRate: [node]
  downloadRate: [node]
  linkRate: [node]
  patches: [node]
  mdns: [up, node]
  url: [client]
  token: [client]
commands:
  up?: {--nodes?: string, --json?: flag, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string, --cache-bytes?: string, --mesh-host?: string, --mdns?: string}
  primary?: {--data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  node?: {--ephemeral?: flag, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-url?: string, --join?: string, --name?: string, --cache-bytes?: string, --mesh-host?: string, --mesh-port?: string, --bulk-port?: string, --site?: string, --region?: string, --hub?: string, --upload-rate?: string, --download-rate?: string, --link-rate?: string, --patches?: string, --mdns?: string}
  node create?: {argument 1?: one, --json?: flag, --url?: string, --ephemeral?: flag, --uses?: string, --days?: string, --repository?: string}
  node join-token?: {argument 1?: one, --json?: flag, --url?: string, --ephemeral?: flag, --uses?: string, --days?: string, --repository?: string}
  node list?: {--json?: flag, --url?: string}
  node show?: {argument 1: one, --json?: flag, --url?: string}
  node update?: {argument 1: one, --json?: flag, --url?: string, --name?: string, --repository?: string, --sync-policies?: string}
  node remove?: {argument 1: one, --json?: flag, --url?: string}
  node sync?: {argument 1: one, --json?: flag, --url?: string}
  node witness?: {argument 1: one, --json?: flag, --url?: string, --off?: flag}
  run?: {argument 1: [one, many], --join?: string, --repository?: string, --build-name?: string, --build-number?: string, --no-record?: flag}
  connect?: {--json?: flag, --url?: string, --repository?: string, --client?: string, --node?: string, --allow-http?: flag, --dry-run?: flag, --yes?: flag, --check?: flag, --undo?: flag, --anonymous?: flag, --username?: string, --password-stdin?: flag, --code?: string, --days?: string, --oidc-token-file?: string}
  login?: {--json?: flag, --url?: string, --username?: string, --password-stdin?: flag, --code?: string, --days?: string, --oidc-token-file?: string}
  logout?: {--json?: flag, --url?: string}
  whoami?: {--json?: flag, --url?: string}
  put?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  get?: {argument 1: one, --json?: flag, --url?: string, -o?: string, --output?: string}
  ls?: {argument 1?: one, --json?: flag, --url?: string, --limit?: string}
  rm?: {argument 1: one, --json?: flag, --url?: string}
  upload?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --field?: string}
  import?: {}
  import plan?: {argument 1: one, --json?: flag, --url?: string, --user?: string, --token?: flag, --no-wait?: flag, --name?: string, --kind?: string, --option?: string, --requests?: string, --rate?: string, -o?: string, --out?: string, --yes?: flag}
  import apply?: {argument 1: one, --json?: flag, --url?: string, --user?: string, --token?: flag, --no-wait?: flag, --secrets?: string}
  import round?: {argument 1: one, --json?: flag, --url?: string, --no-wait?: flag, --quick?: flag, --last?: flag, --force-deletions?: flag}
  import retry?: {argument 1: one, argument 2?: one, argument 3?: one, --json?: flag, --url?: string, --no-wait?: flag}
  import status?: {argument 1?: one, --json?: flag, --url?: string, --watch?: flag}
  import report?: {argument 1: one, --json?: flag, --url?: string}
  import accept?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --undo?: flag}
  import verify?: {argument 1: one, --json?: flag, --url?: string, --user?: string, --users?: string, --log?: string, --address?: string, --repository?: string, --sample?: string, --checksums?: flag, --no-publish?: flag}
  import since?: {argument 1: one, --json?: flag, --url?: string}
  import secrets?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  import stop?: {argument 1: one, --json?: flag, --url?: string}
  import forget?: {argument 1: one, --json?: flag, --url?: string}
  apply?: {argument 1?: one, --json?: flag, --url?: string, --dry-run?: flag, --prune?: flag, --take-over?: flag, --export?: flag, --schema?: flag}
  repo?: {}
  repo list?: {--json?: flag, --url?: string}
  repo create?: {argument 1: one, --json?: flag, --url?: string, --format: string, --type?: [=local, =remote, =virtual], --public?: flag, --redeploy?: flag, --quarantine?: flag, --hold?: flag, --minimum-age?: string, --immutable-tag?: string, --quota?: string, --project?: string, --upstream?: string, --upstream-keys?: string, --former-name?: string, --host?: string, --mirror-of?: string, --publish-to?: string, --merge-remote-members?: flag, --no-merge-remote-members?: flag, --description?: string, --member?: string}
  repo update?: {argument 1: one, --json?: flag, --url?: string, --public?: flag, --redeploy?: flag, --quarantine?: flag, --hold?: flag, --minimum-age?: string, --immutable-tag?: string, --quota?: string, --project?: string, --upstream?: string, --upstream-keys?: string, --former-name?: string, --host?: string, --mirror-of?: string, --publish-to?: string, --merge-remote-members?: flag, --no-merge-remote-members?: flag, --description?: string, --no-public?: flag, --no-redeploy?: flag, --no-quarantine?: flag, --no-hold?: flag, --no-quota?: flag, --no-project?: flag, --no-publish-to?: flag, --no-former-name?: flag, --no-host?: flag, --no-mirror-of?: flag, --fields?: string}
  repo show?: {argument 1: one, --json?: flag, --url?: string}
  repo delete?: {argument 1: one, --json?: flag, --url?: string, --yes: flag}
  repo snapshot?: {argument 1: one, argument 2: one, --json?: flag, --url?: string, --description?: string}
  repo snapshots?: {argument 1: one, --json?: flag, --url?: string}
  repo members?: {argument 1: one, --json?: flag, --url?: string, --add?: string, --remove?: string, --priority?: string}
  repo mirror?: {argument 1: [one, many], --json?: flag, --url?: string, --private?: flag}
  repo rotate-key?: {argument 1: one, --json?: flag, --url?: string, --overlap?: string}
  repo withheld?: {argument 1: one, --json?: flag, --url?: string}
  repo removed?: {argument 1: one, --json?: flag, --url?: string}
  repo restore?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  protection?: {}
  protection inbox?: {--json?: flag, --url?: string}
  protection start?: {--json?: flag, --url?: string, --own?: string, --minimum-age?: string, --only-report?: flag, --distribution?: string, --advisories-url?: string}
  protection show?: {--json?: flag, --url?: string, --repository?: string}
  quarantine?: {}
  quarantine list?: {argument 1: one, --json?: flag, --url?: string, --rejected?: flag}
  quarantine approve?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --reason?: string, --fingerprint?: string}
  quarantine release?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --reason?: string, --fingerprint?: string}
  quarantine reject?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --reason?: string, --fingerprint?: string}
  held?: {}
  held list?: {argument 1: one, --json?: flag, --url?: string, --rejected?: flag}
  held approve?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --reason?: string, --fingerprint?: string}
  held release?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --reason?: string, --fingerprint?: string}
  held reject?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --reason?: string, --fingerprint?: string}
  stage?: {}
  stage create?: {argument 1: one, argument 2?: [one, many], --json?: flag, --url?: string, --after?: string, --sealed?: flag, --signed?: flag, --provenance?: flag, --advisories-from?: [=low, =moderate, =high, =critical, =malware], --refuse-unrated?: flag, --tolerated-gaps?: string, --validators?: string, --approvals?: string, --approvers?: string}
  stage list?: {--json?: flag, --url?: string}
  stage update?: {argument 1: one, --json?: flag, --url?: string, --after?: string, --repositories?: string, --sealed?: flag, --signed?: flag, --provenance?: flag, --advisories-from?: [=low, =moderate, =high, =critical, =malware], --refuse-unrated?: flag, --tolerated-gaps?: string, --validators?: string, --approvals?: string, --approvers?: string, --no-after?: flag, --no-sealed?: flag, --no-signed?: flag, --no-provenance?: flag, --no-advisories-from?: flag, --no-refuse-unrated?: flag, --no-tolerated-gaps?: flag, --no-validators?: flag, --no-approvers?: flag}
  stage remove?: {argument 1: one, --json?: flag, --url?: string}
  release?: {}
  release create?: {argument 1: one, argument 2?: [one, many], --json?: flag, --url?: string, --file?: string, --build?: string, --stage?: string}
  release promote?: {argument 1: [one, many], --json?: flag, --url?: string, --to?: string, --dry-run?: flag, --accept-gaps?: string}
  release approve?: {argument 1: one, --json?: flag, --url?: string, --to?: string}
  release rollback?: {argument 1: one, --json?: flag, --url?: string, --release?: string, --dry-run?: flag}
  release list?: {--json?: flag, --url?: string, --stage?: string}
  release show?: {argument 1: one, --json?: flag, --url?: string}
  who-uses?: {argument 1: one, --json?: flag, --url?: string, --format?: string, --limit?: string, --exit-code?: flag, --block?: string, --only-report?: flag, --yes?: flag, --unblock?: flag}
  assess?: {argument 1: one, argument 2: one, argument 3?: one, --json?: flag, --url?: string, --from?: [=low, =moderate, =high, =critical, =malware]}
  lock-file?: {}
  lock-file save?: {argument 1: one, --json?: flag, --url?: string, --repository: string, --name: string, --project?: string, --as?: string}
  lock-file list?: {--json?: flag, --url?: string}
  lock-file remove?: {argument 1: one, --json?: flag, --url?: string}
  sbom?: {}
  sbom get?: {argument 1: one, argument 2?: one, argument 3?: one, --json?: flag, --url?: string, --format?: [=cyclonedx, =spdx], -o?: string, --output?: string, --platform?: string, --id?: string, --contents?: flag}
  sbom release?: {argument 1: one, --json?: flag, --url?: string, --format?: [=cyclonedx, =spdx], -o?: string, --output?: string}
  sbom list?: {argument 1: one, argument 2: one, argument 3?: one, --json?: flag, --url?: string, --platform?: string}
  sbom attach?: {argument 1: one, argument 2: one, argument 3: one, argument 4?: one, --json?: flag, --url?: string, --platform?: string}
  sbom detach?: {argument 1: one, argument 2: one, argument 3: one, argument 4?: one, --json?: flag, --url?: string, --platform?: string}
  build?: {}
  build list?: {--json?: flag, --url?: string, --name?: string, --commit?: string, --limit?: string}
  build show?: {argument 1: one, --json?: flag, --url?: string}
  build record?: {--json?: flag, --url?: string, --lock-file?: string, --output?: string, --name?: string, --number?: string, --link?: string, --source?: string, --commit?: string, --ref?: string, --exit-code?: string}
  build remove?: {argument 1: one, --json?: flag, --url?: string}
  signatures?: {}
  signatures show?: {argument 1: one, --json?: flag, --url?: string}
  signatures trust?: {argument 1: one, --json?: flag, --url?: string, --mode?: [=enforce, =report], --needs-provenance?: flag, --no-needs-provenance?: flag, --exempt?: string, --no-exempt?: flag, --dry-run?: flag, --issuer?: string, --source?: string, --builder?: string, --key?: string, --subject?: string, --packages?: string}
  signatures distrust?: {argument 1: one, argument 2: one, --json?: flag, --url?: string, --mode?: [=enforce, =report], --needs-provenance?: flag, --no-needs-provenance?: flag, --exempt?: string, --no-exempt?: flag, --dry-run?: flag}
  signatures set?: {argument 1: one, --json?: flag, --url?: string, --mode?: [=enforce, =report], --needs-provenance?: flag, --no-needs-provenance?: flag, --exempt?: string, --no-exempt?: flag, --dry-run?: flag}
  signatures off?: {argument 1: one, --json?: flag, --url?: string}
  signatures list?: {argument 1: one, --json?: flag, --url?: string, --state?: [=verified, =missing, =failed]}
  signatures verify?: {argument 1: one, --json?: flag, --url?: string}
  trust-root?: {}
  trust-root show?: {--json?: flag, --url?: string}
  trust-root set?: {argument 1: one, --json?: flag, --url?: string}
  trust-root remove?: {--json?: flag, --url?: string}
  rule?: {}
  rule list?: {argument 1?: one, --json?: flag, --url?: string}
  rule block?: {argument 1?: one, --json?: flag, --url?: string, --reason: string, --file?: string, --licence?: string, --digest?: string, --format?: string, --project?: string, --repository?: string, --only-report?: flag, --yes?: flag}
  rule reserve?: {argument 1: one, --json?: flag, --url?: string, --format?: string, --project?: string, --repository?: string, --only-report?: flag}
  rule minimum-age?: {--json?: flag, --url?: string, --days: string, --except?: string, --repository?: string, --only-report?: flag}
  rule advisories?: {--json?: flag, --url?: string, --block-from: [=low, =moderate, =high, =critical, =malware], --only-report?: flag}
  rule report?: {argument 1: one, --json?: flag, --url?: string}
  rule stopped?: {--json?: flag, --url?: string}
  rule enforce?: {argument 1: one, --json?: flag, --url?: string}
  rule remove?: {argument 1: one, --json?: flag, --url?: string}
  safeguards?: {}
  safeguards show?: {--json?: flag, --url?: string}
  safeguards set?: {--json?: flag, --url?: string, --minimum-age?: string, --except?: string, --no-except?: flag, --undated?: [=wait, =allow], --nothing-newer-than?: string, --thaw?: flag, --record-downloaders?: string}
  advisory?: {}
  advisory list?: {--json?: flag, --url?: string, --repository?: string, --severity?: [=unknown, =low, =moderate, =high, =critical, =malware], --unrated?: flag, --exit-code?: flag}
  advisory show?: {argument 1: one, --json?: flag, --url?: string}
  advisory versions?: {argument 1: one, --json?: flag, --url?: string}
  advisory sources?: {--json?: flag, --url?: string}
  advisory add?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  advisory import?: {argument 1: one, --json?: flag, --url?: string, --source?: string}
  advisory cover?: {argument 1: one, argument 2?: [one, many], --json?: flag, --url?: string}
  advisory update?: {--json?: flag, --url?: string}
  advisory remove?: {argument 1: one, --json?: flag, --url?: string}
  advisory policy?: {--json?: flag, --url?: string, --block-from?: string, --own-name?: string, --release?: string}
  advisory allow?: {argument 1: one, --json?: flag, --url?: string, --reason: string, --until: string, --owner?: string, --package?: string, --repository?: string}
  advisory exceptions?: {--json?: flag, --url?: string}
  advisory disallow?: {argument 1: one, --json?: flag, --url?: string}
  upstream?: {}
  upstream list?: {--json?: flag, --url?: string, --troubled?: flag}
  upstream check?: {argument 1: one, --json?: flag, --url?: string}
  token?: {}
  token create?: {argument 1: one, --json?: flag, --url?: string, --scope?: string, --days?: string, --for-ever?: flag}
  token list?: {--json?: flag, --url?: string}
  token rotate?: {argument 1: one, --json?: flag, --url?: string, --overlap?: string, --leaked?: flag, --days?: string}
  token revoke?: {argument 1: one, --json?: flag, --url?: string}
  lease?: {}
  lease create?: {argument 1: one, argument 2: [one, many], --json?: flag, --url?: string, --node: string, --days?: string, --copies?: string}
  lease list?: {--json?: flag, --url?: string}
  lease renew?: {argument 1: one, --json?: flag, --url?: string, --days: string}
  lease end?: {argument 1: one, --json?: flag, --url?: string}
  lease recover?: {argument 1: one, --json?: flag, --url?: string}
  lease void?: {argument 1: one, argument 2: one, --json?: flag, --url?: string, --reason: string}
  provider?: {}
  provider list?: {--json?: flag, --url?: string}
  provider add?: {argument 1: one, --json?: flag, --url?: string, --kind: [=ldap, =oidc, =oauth2, =saml, =scim], --title?: string, --settings: string}
  provider show?: {argument 1: one, --json?: flag, --url?: string}
  provider update?: {argument 1: one, --json?: flag, --url?: string, --title?: string, --settings?: string, --enable?: flag, --disable?: flag}
  provider remove?: {argument 1: one, --json?: flag, --url?: string}
  provider test?: {argument 1: one, --json?: flag, --url?: string, --user?: string}
  provider sync?: {argument 1: one, --json?: flag, --url?: string, --force?: flag}
  provider accounts?: {argument 1: one, --json?: flag, --url?: string}
  provider token?: {argument 1: one, --json?: flag, --url?: string, --name?: string, --days?: string}
  provider tokens?: {argument 1: one, --json?: flag, --url?: string}
  trust?: {}
  trust list?: {--json?: flag, --url?: string}
  trust set?: {argument 1: one, --json?: flag, --url?: string, --rule: string}
  trust remove?: {argument 1: one, --json?: flag, --url?: string}
  user?: {}
  user list?: {--json?: flag, --url?: string, --prefix?: string}
  user show?: {argument 1: one, --json?: flag, --url?: string}
  user create?: {argument 1: one, --json?: flag, --url?: string, --email?: string, --group?: string, --admin?: flag, --password-stdin?: flag, --no-password?: flag}
  user update?: {argument 1: one, --json?: flag, --url?: string, --email?: string, --admin?: flag, --no-admin?: flag}
  user password?: {argument 1?: one, --json?: flag, --url?: string, --password-stdin?: flag}
  user link?: {argument 1?: one, --json?: flag, --url?: string, --days?: string}
  user reset-second-factor?: {argument 1: one, --json?: flag, --url?: string}
  user tokens?: {argument 1: one, --json?: flag, --url?: string}
  user passkeys?: {argument 1: one, --json?: flag, --url?: string}
  user remove-passkey?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  user logout?: {argument 1: one, --json?: flag, --url?: string}
  user disable?: {argument 1: one, --json?: flag, --url?: string}
  user enable?: {argument 1: one, --json?: flag, --url?: string}
  user delete?: {argument 1: one, --json?: flag, --url?: string}
  user remove?: {argument 1: one, --json?: flag, --url?: string}
  group?: {}
  group list?: {--json?: flag, --url?: string}
  group create?: {argument 1: one, --json?: flag, --url?: string, --description?: string, --member?: string}
  group update?: {argument 1: one, --json?: flag, --url?: string, --description: string}
  group members?: {argument 1: one, --json?: flag, --url?: string, --add?: string, --remove?: string}
  group delete?: {argument 1: one, --json?: flag, --url?: string}
  role?: {}
  role list?: {--json?: flag, --url?: string}
  role create?: {argument 1: one, --json?: flag, --url?: string, --description?: string, --action: [=read, =write, =delete, =admin, =audit]}
  role update?: {argument 1: one, --json?: flag, --url?: string, --description?: string, --action?: [=read, =write, =delete, =admin, =audit]}
  role delete?: {argument 1: one, --json?: flag, --url?: string}
  project?: {}
  project list?: {--json?: flag, --url?: string}
  project create?: {argument 1: one, --json?: flag, --url?: string, --name?: string, --description?: string, --quota?: string}
  project update?: {argument 1: one, --json?: flag, --url?: string, --name?: string, --description?: string, --quota?: string, --no-quota?: flag}
  project members?: {argument 1: one, --json?: flag, --url?: string, --user?: string, --group?: string, --role?: string, --remove?: flag, --create-anyway?: flag}
  project accounts?: {argument 1: one, --json?: flag, --url?: string, --add?: string, --role?: string, --remove?: string}
  project token?: {argument 1: one, argument 2: one, argument 3: one, --json?: flag, --url?: string, --scope?: string, --days?: string}
  project tokens?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  project delete?: {argument 1: one, --json?: flag, --url?: string}
  grant?: {}
  grant list?: {--json?: flag, --url?: string, --user?: string, --group?: string, --token?: string, --repository?: string}
  grant create?: {argument 1: one, --json?: flag, --url?: string, --user?: string, --group?: string, --token?: string, --role?: string, --action?: [=read, =write, =delete, =admin, =audit], --path?: string, --deny?: flag, --create-anyway?: flag}
  grant delete?: {argument 1: one, --json?: flag, --url?: string}
  explain?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  access?: {}
  access explain?: {--json?: flag, --url?: string, --repository?: string, --path?: string, --action?: [=read, =write, =delete, =admin, =audit], --user?: string}
  prefetch?: {argument 1: one, --json?: flag, --url?: string, --repository: string, --node?: string, --all?: flag, --platform?: string, --any?: flag, --as?: string}
  ready?: {argument 1: one, --json?: flag, --url?: string, --repository: string, --node?: string, --all?: flag, --platform?: string, --any?: flag, --as?: string}
  verify?: {argument 1?: one, argument 2?: one, --json?: flag, --url?: string, --log-key?: string, --save-proof?: string, --proof?: string, --witness?: string, --witnesses?: string, --repository?: string, --platform?: string, --any?: flag, --as?: string, --log?: string}
  audit?: {}
  audit export?: {argument 1?: one, --json?: flag, --url?: string, --after?: string}
  audit verify?: {argument 1?: one, --json?: flag, --url?: string, --head?: string}
  log?: {}
  log show?: {--json?: flag, --url?: string}
  log rotate-key?: {--json?: flag, --url?: string, --overlap?: string}
  recovery?: {}
  recovery create?: {--json?: flag, --url?: string, --out?: string, --old-key-file?: string}
  recovery status?: {--json?: flag, --url?: string}
  rescue?: {--recovery-key-file: string, --node: string, --restored?: flag, --wait?: string, --json?: flag, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  backup?: {}
  backup create?: {argument 1?: one, --json?: flag, --full?: flag, --no-keys?: flag, --no-blobs?: flag, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  backup list?: {argument 1?: one, --json?: flag, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  backup verify?: {argument 1?: one, --json?: flag, --backup-id?: string, --recovery-key-file?: string, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  backup prune?: {argument 1?: one, --json?: flag, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  backup restore?: {argument 1?: one, --json?: flag, --recovery-key-file?: string, --backup-id?: string, --to-time?: string, --to-number?: string, --in-place?: flag, --discard?: flag, --repository?: string, --as?: string, --keys?: string, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  downgrade?: {--recovery-key-file?: string, --dry-run?: flag, --json?: flag, --data?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string}
  export?: {argument 1: one, argument 2?: [one, many], --json?: flag, --url?: string, --package?: string, --since?: string, --deltas?: flag, --no-deltas?: flag, --without-imported?: flag}
  usage?: {argument 1?: one, argument 2?: one, --json?: flag, --url?: string, --least-used?: flag, --limit?: string, --days?: string}
  retention?: {}
  retention show?: {argument 1: one, --json?: flag, --url?: string, --project?: flag}
  retention add?: {argument 1: one, argument 2: one, --json?: flag, --url?: string, --project?: flag, --packages?: string, --versions?: string, --untagged?: flag, --newest?: string, --days?: string, --downloaded?: string}
  retention drop?: {argument 1: one, argument 2: one, --json?: flag, --url?: string, --project?: flag}
  retention keep?: {argument 1: one, --json?: flag, --url?: string, --project?: flag, --tag?: string, --package?: string}
  retention preview?: {argument 1: one, --json?: flag, --url?: string}
  retention removed?: {argument 1: one, --json?: flag, --url?: string, --limit?: string}
  retention restore?: {argument 1: one, --json?: flag, --url?: string, --job?: string, --package?: string}
  job?: {}
  job list?: {--json?: flag, --url?: string, --kind?: string, --state?: [=waiting, =running, =done, =failed, =cancelled], --limit?: string}
  job show?: {argument 1: one, --json?: flag, --url?: string}
  job run?: {argument 1: one, --json?: flag, --url?: string, --input?: string}
  job cancel?: {argument 1: one, --json?: flag, --url?: string}
  job retry?: {argument 1: one, --json?: flag, --url?: string}
  job schedule?: {argument 1?: one, --json?: flag, --url?: string, --every?: string, --at?: string, --no-at?: flag, --pause?: flag, --resume?: flag, --input?: string}
  webhook?: {}
  webhook list?: {--json?: flag, --url?: string}
  webhook create?: {argument 1: one, --json?: flag, --url?: string, --to: string, --event?: string, --versions-only?: flag, --repository?: string, --project?: string, --format?: [=cloudevents, =json, =chat, =github], --header?: string, --plugin?: flag}
  webhook update?: {argument 1: one, --json?: flag, --url?: string, --to?: string, --event?: string, --versions-only?: flag, --repository?: string, --project?: string, --format?: [=cloudevents, =json, =chat, =github], --header?: string, --plugin?: flag, --no-event?: flag, --no-versions-only?: flag, --no-repository?: flag, --no-project?: flag, --no-header?: flag, --no-plugin?: flag, --enable?: flag, --disable?: flag}
  webhook rotate?: {argument 1: one, --json?: flag, --url?: string, --overlap?: string}
  webhook delete?: {argument 1: one, --json?: flag, --url?: string}
  webhook test?: {argument 1: one, --json?: flag, --url?: string}
  webhook deliveries?: {argument 1: one, --json?: flag, --url?: string, --limit?: string}
  webhook show?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  webhook send?: {argument 1: one, argument 2: one, --json?: flag, --url?: string}
  plugin?: {}
  plugin list?: {--json?: flag, --url?: string}
  plugin show?: {argument 1: one, --json?: flag, --url?: string}
  plugin install?: {argument 1: one, --json?: flag, --url?: string, --set?: string, --secret?: string, --unset?: string, --repository?: string, --deadline?: string, --when-broken?: [=refuse, =hold, =pass], --only-report?: flag, --enforce?: flag, --sha256?: string, --signed-by?: string, --enable?: flag, --yes?: flag}
  plugin update?: {argument 1: one, --json?: flag, --url?: string, --set?: string, --secret?: string, --unset?: string, --repository?: string, --deadline?: string, --when-broken?: [=refuse, =hold, =pass], --only-report?: flag, --enforce?: flag, --sha256?: string, --signed-by?: string, --enable?: flag, --yes?: flag}
  plugin configure?: {argument 1: one, --json?: flag, --url?: string, --set?: string, --secret?: string, --unset?: string, --repository?: string, --deadline?: string, --when-broken?: [=refuse, =hold, =pass], --only-report?: flag, --enforce?: flag}
  plugin enable?: {argument 1: one, --json?: flag, --url?: string, --set?: string, --secret?: string, --unset?: string, --repository?: string, --deadline?: string, --when-broken?: [=refuse, =hold, =pass], --only-report?: flag, --enforce?: flag}
  plugin disable?: {argument 1: one, --json?: flag, --url?: string}
  plugin remove?: {argument 1: one, --json?: flag, --url?: string}
  plugin logs?: {argument 1: one, --json?: flag, --url?: string, --limit?: string}
  plugin try?: {argument 1: one, --json?: flag, --url?: string, --repository?: string}
  plugin new?: {argument 1: one, --like?: [=licence-gate, =lookalike-names, =own-ci, =held-ticket]}
  plugin test?: {argument 1: one, --cases?: string, --set?: string}
  notify?: {}
  notify add?: {argument 1: one, argument 2?: one, --json?: flag, --url?: string, --event?: [=version.affected, =version.held, =version.rejected, =version.released, =version.blocked, =version.published, =version.removed, =version.restored, =tag.moved, =repository.changed], --group?: string, --channel?: [=slack, =teams, =mattermost], --daily?: string}
  notify list?: {--json?: flag, --url?: string, --all?: flag}
  notify test?: {argument 1?: one, --json?: flag, --url?: string}
  notify delete?: {argument 1: one, --json?: flag, --url?: string}
  notify leave?: {argument 1: one, --json?: flag, --url?: string}
  notify rejoin?: {argument 1: one, --json?: flag, --url?: string}
  storage?: {}
  storage move?: {--json?: flag, --url?: string, --to: string, --no-wait?: flag}
  status?: {--json?: flag, --url?: string, --mesh?: flag}
  doctor?: {--json?: flag, --url?: string, --for?: [=primary, =node], --data?: string, --strict?: flag, --bundle?: string, --service?: string, --host?: string, --port?: string, --public-urls?: string, --trusted-proxies?: string, --tls-cert?: string, --tls-key?: string, --http-engine?: string, --cache-memory?: string, --log-level?: string, --anonymous?: string, --formats?: string, --second-factor?: string, --token-days?: string, --token-max-days?: string, --password-list?: string, --apply?: string, --syslog?: string, --mail-from?: string, --break-glass?: string, --logins-per-minute?: string, --api-per-minute?: string, --downloads-per-minute?: string, --max-upload-bytes?: string, --reverify-seconds?: string, --scrub-rate?: string, --drain-seconds?: string, --fleet-port?: string, --fleet-host?: string, --fleet-url?: string, --primary-address?: string, --restore-days?: string, --garbage-rate?: string, --storage?: string, --storage-allow?: string, --storage-cache-bytes?: string, --read-images?: string, --storage-redirects?: string, --import-folder?: string, --backup?: string, --backup-keep?: string, --backup-alarm-hours?: string, --upstream-allow?: string, --remote-cache-bytes?: string, --upstream-no-proxy?: string, --upstream-ca?: string, --strict-mirror?: string, --upstream-connect-seconds?: string, --upstream-first-byte-seconds?: string, --upstream-idle-seconds?: string, --upstream-requests-per-second?: string, --join?: string, --name?: string, --cache-bytes?: string, --mesh-host?: string, --mesh-port?: string, --bulk-port?: string, --site?: string, --region?: string, --hub?: string, --upload-rate?: string, --download-rate?: string, --link-rate?: string, --patches?: string, --mdns?: string}
  config?: {--for?: [=up, =primary, =node, =client], --json?: flag}
  version?: {--json?: flag}
  completion?: {argument 1: one}
  bench?: {argument 1?: [one, many], --json?: flag, --url?: string, --repository?: string, --connections?: string, --seconds?: string}
columns:
  deploy/commands/advisory-list.ts:
    - ID, SEVERITY, VERSIONS, BLOCKED, UNDECIDED, PACKAGES
  deploy/commands/advisory.ts:
    - REPOSITORY, PACKAGE, VERSION, STATE, FIXED
    - NAME, FORMATS, ADVISORIES, MALWARE, PARTIAL, UPDATED, COVERS, PROBLEM
    - ID, ADVISORY, PACKAGE, REPOSITORY, OWNER, UNTIL, REASON
  deploy/commands/assess.ts:
    - ADVISORY, SEVERITY, PACKAGE, FOUND IN, FIXED IN
    - BLOCKED, FOUND IN, REASON
  deploy/commands/backup.ts:
    - BACKUP, AT, FULL, CHANGES, BLOBS, SIZE
  deploy/commands/build.ts:
    - REPOSITORY, FILE, SHA256
    - ID, NAME, NUMBER, COMMIT, OWNER, STARTED, EXIT, OUTPUTS
    - FACT, VALUE, KNOWN
    - STEP, STARTED, ENDED, EXIT
    - OUTPUTS, …, LINKED
    - INPUTS, …
  deploy/commands/config.ts:
    - SETTING, IN THE FILE, VALUE, SOURCE, FOR, MEANING
  deploy/commands/downgrade.ts:
    - REPOSITORY, PUBLISHED SINCE, VERSION
  deploy/commands/files.ts:
    - KEY, FORMAT, TYPE
    - SIZE, PUBLISHED, PATH
  deploy/commands/identity.ts:
    - KEY, KIND, TITLE, ENABLED
    - SUBJECT, USER, LAST SEEN
    - KEY, ISSUER, ACCOUNT, SCOPES, CLAIMS
  deploy/commands/job.ts:
    - ID, KIND, STATE, STARTED, OUTCOME
    - FIELD, VALUE
    - KIND, EVERY, AT, NEXT, DOES
  deploy/commands/node.ts:
    - ID, NAME, STATUS, LAG, CACHE, LAST SEEN, URL
  deploy/commands/notify.ts:
    - ID, ABOUT, EVENTS, TO, WHEN, STATE
  deploy/commands/plugin.ts:
    - NAME, VERSION, KINDS, REPOSITORIES, STATE
    - REPOSITORY, PACKAGE, VERSION, VERDICT, DOWNLOADS, REASON
  deploy/commands/project.ts:
    - KEY, NAME, MEMBERS, QUOTA, REPOSITORIES
    - MEMBER, ROLE
    - NAME, CREATED
  deploy/commands/protection.ts:
    - KIND, SINCE, WHAT
  deploy/commands/quarantine.ts:
    - VERSION, SINCE, BY, REASON
  deploy/commands/release.ts:
    - RELEASE, STAGES, VERSIONS, SIZE, CREATED, BY, WITHHELD
    - WHEN, WHO, WHAT, STAGE
    - REPOSITORY, PACKAGE, VERSION, TAGS, SIZE, ADVISORIES
  deploy/commands/repo-mirror.ts:
    - REGISTRY, KEY, UPSTREAM
  deploy/commands/repo.ts:
    - KEY, FORMAT, TYPE, ACCESS, URL
    - NAME, TIME, URL, DESCRIPTION
    - PACKAGE, VERSION, RULE, UNTIL, REASON
    - PACKAGE, VERSION, REMOVED, UNTIL, PATH
    - PRIORITY, MEMBER
  deploy/commands/rescue.ts:
    - "NODE, NAME, CHANGES, "
    - LOST CHANGE, TIME, BY, REPOSITORY, WHAT
    - NOBODY HAS, SIZE, DIGEST
  deploy/commands/retention.ts:
    - RULE, CONCERNS, KEEPS NEWEST, DAYS, DOWNLOADED DAYS
    - PACKAGE, VERSION, TAGS, PUBLISHED, RULE, FREES
    - REMOVED, PACKAGE, VERSION, RULE, JOB
  deploy/commands/rights.ts:
    - "ID, EFFECT, WHO, WHAT, REPOSITORY, PATH, "
  deploy/commands/rule.ts:
    - WHY, REPOSITORY, PACKAGE, VERSION, TIMES, LAST
    - ID, FROM, MODE, FORMAT, RULE
    - VERSION, REPOSITORY, DOWNLOADS, LAST, REASON
  deploy/commands/sbom.ts:
    - ID, ORIGIN, FORMAT, SIZE, ABOUT
  deploy/commands/signatures.ts:
    - PACKAGE, VERSION, STATE, WHY
    - NUMBER, SIGNER, SOURCE, BUILDER, PACKAGES
  deploy/commands/status.ts:
    - FIELD, VALUE
    - PLACE, NODES, HOLDS, NOWHERE ELSE
    - REPOSITORY, HOLDS, COPIES, WITH ONE, WITH NONE
    - RENEW, OF, UNTIL, STATE
  deploy/commands/token.ts:
    - ID, NAME, SCOPES, EXPIRES, LAST USED, FROM
  deploy/commands/upstream.ts:
    - REPOSITORY, URL, STATE, PROBLEM
  deploy/commands/usage.ts:
    - REPOSITORY, SIZE, FREED IF DELETED, GROWTH, QUOTA, LAST DOWNLOAD
    - PACKAGE, SIZE, FREED IF DELETED, FILES, LAST DOWNLOAD
    - VERSION, TAGS, SIZE, FREED IF DELETED, PUBLISHED
  deploy/commands/user.ts:
    - NAME, KIND, STATUS, GROUPS, E-MAIL
    - NAME, E-MAIL, LINK
    - ID, NAME, CREATED, LAST USED
  deploy/commands/who-uses.ts:
    - VERSION, REPOSITORY, NOW, DOWNLOADS, SINCE, CACHED AT
    - IMAGE, REPOSITORY, CONTAINS, FOUND IN
    - PACKAGE, REPOSITORY, CONTAINS, FOUND IN
    - DEPENDENT, REPOSITORY, NEEDS
    - INDIRECT DEPENDENT, REPOSITORY, THROUGH
    - BUILD, NAME, NUMBER, STARTED, INPUTS, OUTPUTS
    - LOCK FILE, NAMES, OWNER, PROJECT
    - DOWNLOADED BY, ADDRESS, VERSION, TIMES, LAST
    - ID, NAME, REPOSITORY, OWNER, PROJECT, SAVED
  deploy/connect/check.ts:
    - CLIENT, NODE, SOURCE, STATE
  deploy/connect/nearest.ts:
    - NODE, ADDRESS, ROUND TRIP, STATE
  deploy/load/load-test.ts:
    - READS, CONNECTIONS, PER SECOND, DATA, MEDIAN, P99, FAILED
  deploy/transfer/import-text.ts:
    - FROM, TO, TYPE, FORMAT, FILES, SIZE
    - FROM, TO, FILES, SIZE, WAITING, FAILED
  deploy/transfer/import.ts:
    - NAME, SOURCE, STATE, BEGAN
  protocol/rest/resources/group.ts:
    - NAME, MEMBERS, DESCRIPTION
  protocol/rest/resources/lease.ts:
    - ID, REPOSITORY, NODE, NAMES, STATUS, UNTIL
  protocol/rest/resources/role.ts:
    - NAME, ACTIONS, KIND, DESCRIPTION
  protocol/rest/resources/stage.ts:
    - STAGE, AFTER, RELEASE, REPOSITORIES, SEALED, CONDITIONS
  protocol/rest/resources/webhook-delivery.ts:
    - ID, EVENT, ABOUT, STATE, ATTEMPTS, LAST, OUTCOME
  protocol/rest/resources/webhook.ts:
    - NAME, STATE, EVENTS, OF, URL
routes:
  GET /api/v1/addresses: {"200": {items: {each: {id: [string, "null"], name: string, is_primary: boolean, site: [string, "null"], urls: {each: string}, lacks: {each: string}, is_near: boolean}}}, (query)?: {repositories?: string}}
  GET /api/v1/admin/audit: {"200": {items: {each: AuditEntry}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, username?: string, action?: string, subject?: string, repository?: string, package?: string, outcome?: string, since?: string, until?: string}}
  GET /api/v1/admin/audit/export: {"200": "*/*", (query)?: {after?: string, username?: string, action?: string, subject?: string, repository?: string, package?: string, outcome?: string, since?: string, until?: string, format?: [=jsonl, =csv]}}
  GET /api/v1/admin/audit/head: {"200": AuditHead}
  GET /api/v1/admin/audit/verify: {"200": {rows: number, hash: string, broken: [string, "null"]}}
  GET /api/v1/advisories: {"200": {items: {each: HeldAdvisory}, next: [string, "null"], total: number, formats: {each: string}, unrated: number, outcome: [=found, =clean, =unknown], gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, examined: [string, "null"]}, (query)?: {limit?: string, after?: string, repository?: string, severity?: [=unknown, =low, =moderate, =high, =critical, =malware], only?: =unrated}}
  GET /api/v1/advisories/{id}: {"200": Advisory}
  GET /api/v1/advisories/{id}/containers: {"200": {images: {each: {repository: string, format: string, package: string, version: string, contains: {format: string, package: string, version: string}, path: string, is_certain: boolean, tags: {each: string}, platform: [string, "null"]}}, containing_packages: {each: {repository: string, format: string, package: string, version: string, contains: {format: string, package: string, version: string}, path: string, is_certain: boolean}}, has_more: boolean, unread: integer}, (query)?: {limit?: string}}
  GET /api/v1/advisories/{id}/versions: {"200": {items: {each: AffectedVersion}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/advisory-exceptions: {"200": {items: {each: AdvisoryException}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  POST /api/v1/advisory-exceptions: {"201": AdvisoryException, (body): {advisory: string, package?: string, repository?: string, owner?: string, reason: string, until: string}}
  DELETE /api/v1/advisory-exceptions/{id}: {"204": nothing}
  GET /api/v1/advisory-policy: {"200": AdvisoryPolicy}
  PATCH /api/v1/advisory-policy: {"200": AdvisoryPolicy, (body): {block_from?: [=low, =moderate, =high, =critical, =malware], own_names?: {each: string}, releases?: {any key?: {each: string}}}}
  GET /api/v1/advisory-sources: {"200": {items: {each: AdvisorySource}}}
  PUT /api/v1/advisory-sources/{name}: {"200": {name: string, url: [string, "null"], formats: {each: string}, coverage: {each: {ecosystem: string, covers: [=all, =vulnerabilities, =malware, =none], is_declared: boolean}}, advisories: number, malware: number, withdrawn: number, partial: number, size_bytes: number, changed_at: [string, "null"], checked_at: [string, "null"], problem: [string, "null"], warning: [string, "null"], job: string}, (body): {url: string}}
  DELETE /api/v1/advisory-sources/{name}: {"204": nothing}
  PUT /api/v1/advisory-sources/{name}/coverage: {"200": AdvisorySource, (body): {declared: {any key?: [=all, =vulnerabilities, =malware, =none]}}}
  POST /api/v1/advisory-sources/{name}/files: {"200": AdvisoryImport, (body): application/octet-stream}
  POST /api/v1/auth/login: {"200": Session, (body): {username: string, password: string, code?: string}}
  POST /api/v1/auth/logout: {"204": nothing, (body): {refresh_token?: string}}
  GET /api/v1/auth/me: {"200": {username: string, is_anonymous: boolean, is_admin: boolean, email: string, groups: {each: string}, token: [Token, "null"]}}
  POST /api/v1/auth/oidc/exchange: {"200": ExchangedToken, (body): {token: string, rule?: string, scopes?: {each: string}}}
  POST /api/v1/auth/oidc/token: {"200": "*/*", (body): application/octet-stream}
  POST /api/v1/auth/refresh: {"200": Session, (body): {refresh_token: string}}
  GET /api/v1/auth/sessions: {"200": {items: {each: ConsoleSession}}}
  DELETE /api/v1/auth/sessions/{id}: {"204": nothing}
  POST /api/v1/auth/tokens: {"201": NewToken, (body): {name: string, scopes?: {each: string}, expires_in_days?: [integer, "null"]}}
  GET /api/v1/auth/tokens: {"200": {items: {each: Token}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  DELETE /api/v1/auth/tokens/{id}: {"204": nothing}
  POST /api/v1/auth/tokens/{id}/rotate: {"201": NewToken, (body): {overlap_minutes?: integer, expires_in_days?: [integer, "null"]}}
  GET /api/v1/backup-settings: {"200": BackupSettings}
  PUT /api/v1/backup-settings: {"200": BackupSettings, (body): {place: string, access_key_id?: [string, "null"], secret_access_key?: string, keep?: string, alarm_hours?: integer}}
  DELETE /api/v1/backup-settings: {"204": nothing}
  GET /api/v1/backups: {"200": Backups}
  POST /api/v1/backups/prune: {"201": Job}
  POST /api/v1/backups/restore-repository: {"201": Job, (body): {repository: string, as?: string, backup?: string, to_time?: string, to_number?: integer, recovery_key: string}}
  POST /api/v1/backups/verify: {"201": Job, (body): {backup?: string}}
  PUT /api/v1/build-info: {"204": nothing, (body): application/octet-stream}
  POST /api/v1/builds: {"200": {id: string, inputs: integer, outputs: integer, left_out: integer}, (body): {system?: string, name?: string, number?: string, url?: string, source?: string, commit?: string, ref?: string, step?: {id: string, name?: string, started_at?: string, ended_at?: string, exit_code?: integer}, inputs?: {each: [{repository: string, path: string, sha256?: string}, {repository: string, package: string, version?: string}]}, outputs?: {each: {repository: string, package: string, version?: string}}}}
  GET /api/v1/builds: {"200": {items: {each: Build}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, name?: string, commit?: string}}
  DELETE /api/v1/builds/{id}: {"204": nothing}
  GET /api/v1/builds/{id}: {"200": {id: string, system: [string, "null"], name: [string, "null"], number: [string, "null"], url: [string, "null"], source: [string, "null"], commit: [string, "null"], ref: [string, "null"], verified: {each: [=system, =name, =number, =url, =source, =commit, =ref]}, issuer: [string, "null"], owner: string, started_at: string, ended_at: [string, "null"], exit_code: [integer, "null"], outputs: {each: {repository: string, format: string, package: string, version: string}}, output_versions: integer, steps: {each: {name: [string, "null"], started_at: [string, "null"], ended_at: [string, "null"], exit_code: [integer, "null"]}}, left_out: [integer, "null"]}}
  GET /api/v1/builds/{id}/inputs: {"200": {items: {each: {repository: string, format: string, package: string, version: string, path: [string, "null"], sha256: [string, "null"]}}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/builds/{id}/outputs: {"200": {items: {each: {repository: string, format: string, package: string, version: string, path: [string, "null"], sha256: [string, "null"], is_verified: boolean}}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/configuration: {"200": {any key?: unknown}}
  POST /api/v1/configuration/apply: {"200": ConfigurationResult, (body): application/octet-stream}
  POST /api/v1/configuration/plan: {"200": ConfigurationResult, (body): application/octet-stream}
  GET /api/v1/configuration/resources: {"200": {items: {each: {section: string, noun: string, name: string, owner: string, file: string, is_made: boolean, page: string}}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, page?: string}}
  GET /api/v1/configuration/schema: {"200": {any key?: unknown}}
  GET /api/v1/disk: {"200": Disk}
  GET /api/v1/doctor: {"200": DoctorReport}
  POST /api/v1/doctor: {"200": DoctorReport}
  GET /api/v1/doctor/warnings: {"200": {lines: {each: string}}}
  POST /api/v1/edge-nodes: {"201": JoinToken, (body): {name?: string, repositories?: {each: string}, ephemeral?: {uses?: integer, expires_in_days?: integer}}}
  GET /api/v1/edge-nodes: {"200": {items: {each: EdgeNode}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, status?: [=pending, =online, =offline, =revoked, =key], name?: string}}
  GET /api/v1/edge-nodes/{id}: {"200": EdgeNode}
  PATCH /api/v1/edge-nodes/{id}: {"200": EdgeNode, (body): {name?: string, repositories?: {each: string}, sync_policies?: {each: {repository: string, mode: [=on_demand, =scheduled, =eager], include?: {each: string}, exclude?: {each: string}, pin?: boolean, window?: string}}, witness?: boolean}}
  DELETE /api/v1/edge-nodes/{id}: {"204": nothing}
  POST /api/v1/edge-nodes/{id}/sync: {"202": {sync_requested_at: string}}
  GET /api/v1/expiring-credentials: {"200": {items: {each: {credential: string, of: string, expires_at: string, state: [=valid, =due, =expired]}}}}
  POST /api/v1/export: {"200": "*/*", (body): {repositories?: {each: string}, packages?: {each: string}, since?: [string, {fleet: string, epoch: integer, number: integer, at: string}], without_imported?: boolean, deltas?: {crossed: {each: string}}}}
  GET /api/v1/formats: {"200": {items: {each: Format}}}
  GET /api/v1/grants: {"200": {items: {each: Grant}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, user?: string, group?: string, token?: string, repository?: string}}
  POST /api/v1/grants: {"201": Grant, (query)?: {unknown?: [=accept, =refuse]}, (body): {user?: string, group?: string, token?: string, repository?: string, pattern?: string, path?: string, is_exact?: boolean, effect?: [=allow, =deny], role?: string, actions?: {each: [=read, =write, =delete, =admin, =audit]}}}
  GET /api/v1/grants/{id}: {"200": Grant}
  PATCH /api/v1/grants/{id}: {"200": Grant, (query)?: {unknown?: [=accept, =refuse]}, (body): {repository?: string, path?: string, is_exact?: boolean, role?: string, actions?: {each: [=read, =write, =delete, =admin, =audit]}}}
  DELETE /api/v1/grants/{id}: {"204": nothing}
  GET /api/v1/groups: {"200": {items: {each: Group}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  POST /api/v1/groups: {"201": GroupDetail, (body): {name: string, description?: string}}
  GET /api/v1/groups/{name}: {"200": GroupDetail}
  PATCH /api/v1/groups/{name}: {"200": GroupDetail, (body): {description: string}}
  DELETE /api/v1/groups/{name}: {"204": nothing}
  PUT /api/v1/groups/{name}/members/{username}: {"204": nothing}
  DELETE /api/v1/groups/{name}/members/{username}: {"204": nothing}
  GET /api/v1/identity-providers: {"200": {items: {each: IdentityProvider}}}
  POST /api/v1/identity-providers: {"201": IdentityProvider, (body): {key: string, kind: string, title?: string, enabled?: boolean, settings: {any key?: unknown}}}
  GET /api/v1/identity-providers/{key}: {"200": IdentityProvider}
  PATCH /api/v1/identity-providers/{key}: {"200": IdentityProvider, (body): {title?: string, enabled?: boolean, settings?: {any key?: unknown}}}
  DELETE /api/v1/identity-providers/{key}: {"204": nothing}
  GET /api/v1/identity-providers/{key}/identities: {"200": {items: {each: LinkedIdentity}}}
  POST /api/v1/identity-providers/{key}/identities: {"204": nothing, (body): {subject: string, username: string}}
  DELETE /api/v1/identity-providers/{key}/identities/{subject}: {"204": nothing}
  POST /api/v1/identity-providers/{key}/sync: {"200": {accounts: integer, deactivated: {each: string}, reactivated: {each: string}, kept: {each: string}}, (body): {force?: boolean}}
  POST /api/v1/identity-providers/{key}/test: {"200": {works: boolean, reason: [string, "null"], identity: [{subject: string, name: string, email: string, groups: [{each: string}, "null"]}, "null"]}, (body): {username?: string, password?: string}}
  POST /api/v1/identity-providers/{key}/tokens: {"201": NewToken, (body): {name: string, expires_in_days?: [integer, "null"]}}
  GET /api/v1/identity-providers/{key}/tokens: {"200": {items: {each: Token}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  DELETE /api/v1/identity-providers/{key}/tokens/{id}: {"204": nothing}
  POST /api/v1/identity-providers/{key}/tokens/{id}/rotate: {"201": NewToken, (body): {overlap_minutes?: integer, expires_in_days?: [integer, "null"]}}
  GET /api/v1/imports: {"200": {items: {each: {name: string, address: string, state: [=planning, =planned, =copying, =copied, =finished, =stopped, =failed], error: [string, "null"], job: [string, "null"], began_at: [string, "null"], next_round_at: [string, "null"], progress: [{phase: [=listing, =copying], repository: string, done: {files: number, bytes: number}, total: [{files: number, bytes: number}, "null"], seconds_left: [number, "null"]}, "null"], rounds: {each: {round: number, ended_at: string, seconds: number, is_last: boolean, files: number, bytes: number, removed: number, failed: number, differences?: number, notes?: {each: string}}}, skipped_validators: {each: {repository: string, validators: {each: string}}}}}, kinds: {each: {name: string, title: string}}}}
  POST /api/v1/imports: {"201": {name: string, address: string, state: [=planning, =planned, =copying, =copied, =finished, =stopped, =failed], error: [string, "null"], job: [string, "null"], began_at: [string, "null"], next_round_at: [string, "null"], progress: [{phase: [=listing, =copying], repository: string, done: {files: number, bytes: number}, total: [{files: number, bytes: number}, "null"], seconds_left: [number, "null"]}, "null"], rounds: {each: {round: number, ended_at: string, seconds: number, is_last: boolean, files: number, bytes: number, removed: number, failed: number, differences?: number, notes?: {each: string}}}, skipped_validators: {each: {repository: string, validators: {each: string}}}}, (body): {name: string, source: {address: string, kind?: string, options?: {any key?: string}}, limits?: {requests?: integer, bytes_per_second?: integer}, auth?: [{username: string, password: string}, {token: string}, {header: string, value: string}]}}
  GET /api/v1/imports/{name}: {"200": {name: string, address: string, state: [=planning, =planned, =copying, =copied, =finished, =stopped, =failed], error: [string, "null"], job: [string, "null"], began_at: [string, "null"], next_round_at: [string, "null"], progress: [{phase: [=listing, =copying], repository: string, done: {files: number, bytes: number}, total: [{files: number, bytes: number}, "null"], seconds_left: [number, "null"]}, "null"], rounds: {each: {round: number, ended_at: string, seconds: number, is_last: boolean, files: number, bytes: number, removed: number, failed: number, differences?: number, notes?: {each: string}}}, skipped_validators: {each: {repository: string, validators: {each: string}}}, asked: [{source: {address: string, kind?: string, options?: {any key?: string}}, limits?: {requests?: number}}, "null"], plan: [string, "null"], survey: [{product: string, at: string, files: number, bytes: number, seconds: number, free_bytes: [number, "null"], notes: {each: string}, repositories: {each: {from: string, key: [string, "null"], type: string, format: string, files: number, bytes: number, notes: {each: string}}}}, "null"], secrets: {each: {key: string, upstream_url: string, username: [string, "null"]}}, repositories: {each: {from: string, key: string, copied: {files: number, bytes: number}, waiting: number, failed: number, quarantined: number, problem: [string, "null"], differences?: number}}, differences: {open: number, accepted: number, first: {each: {repository: string, path: string, outcome: [=failed, =marked, =kept], reason: string, retry: [string, "null"], difference: [{name: string, is_accepted: boolean}, "null"]}}}}}
  DELETE /api/v1/imports/{name}: {"204": nothing}
  POST /api/v1/imports/{name}/accept: {"200": {name: string, address: string, state: [=planning, =planned, =copying, =copied, =finished, =stopped, =failed], error: [string, "null"], job: [string, "null"], began_at: [string, "null"], next_round_at: [string, "null"], progress: [{phase: [=listing, =copying], repository: string, done: {files: number, bytes: number}, total: [{files: number, bytes: number}, "null"], seconds_left: [number, "null"]}, "null"], rounds: {each: {round: number, ended_at: string, seconds: number, is_last: boolean, files: number, bytes: number, removed: number, failed: number, differences?: number, notes?: {each: string}}}, skipped_validators: {each: {repository: string, validators: {each: string}}}, asked: [{source: {address: string, kind?: string, options?: {any key?: string}}, limits?: {requests?: number}}, "null"], plan: [string, "null"], survey: [{product: string, at: string, files: number, bytes: number, seconds: number, free_bytes: [number, "null"], notes: {each: string}, repositories: {each: {from: string, key: [string, "null"], type: string, format: string, files: number, bytes: number, notes: {each: string}}}}, "null"], secrets: {each: {key: string, upstream_url: string, username: [string, "null"]}}, repositories: {each: {from: string, key: string, copied: {files: number, bytes: number}, waiting: number, failed: number, quarantined: number, problem: [string, "null"], differences?: number}}, differences: {open: number, accepted: number, first: {each: {repository: string, path: string, outcome: [=failed, =marked, =kept], reason: string, retry: [string, "null"], difference: [{name: string, is_accepted: boolean}, "null"]}}}}, (body): {names: {each: string}, undo?: boolean}}
  POST /api/v1/imports/{name}/apply: {"200": {name: string, address: string, state: [=planning, =planned, =copying, =copied, =finished, =stopped, =failed], error: [string, "null"], job: [string, "null"], began_at: [string, "null"], next_round_at: [string, "null"], progress: [{phase: [=listing, =copying], repository: string, done: {files: number, bytes: number}, total: [{files: number, bytes: number}, "null"], seconds_left: [number, "null"]}, "null"], rounds: {each: {round: number, ended_at: string, seconds: number, is_last: boolean, files: number, bytes: number, removed: number, failed: number, differences?: number, notes?: {each: string}}}, skipped_validators: {each: {repository: string, validators: {each: string}}}}, (body): {plan?: string, auth?: [{username: string, password: string}, {token: string}, {header: string, value: string}], secrets?: {any key?: string}}}
  GET /api/v1/imports/{name}/progress: {"200": {name: string, address: string, state: [=planning, =planned, =copying, =copied, =finished, =stopped, =failed], error: [string, "null"], job: [string, "null"], began_at: [string, "null"], next_round_at: [string, "null"], progress: [{phase: [=listing, =copying], repository: string, done: {files: number, bytes: number}, total: [{files: number, bytes: number}, "null"], seconds_left: [number, "null"]}, "null"], rounds: {each: {round: number, ended_at: string, seconds: number, is_last: boolean, files: number, bytes: number, removed: number, failed: number, differences?: number, notes?: {each: string}}}, skipped_validators: {each: {repository: string, validators: {each: string}}}}}
  GET /api/v1/imports/{name}/published-since: {"200": {items: {each: {repository: string, path: string, package: string, version: string, at: string}}, next: [string, "null"], since: [string, "null"], export: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/imports/{name}/report: {"200": {items: {each: {repository: string, path: string, outcome: [=failed, =marked, =kept], reason: string, retry: [string, "null"], difference: [{name: string, is_accepted: boolean}, "null"]}}, next: [string, "null"], incomplete: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  POST /api/v1/imports/{name}/rounds: {"201": {name: string, address: string, state: [=planning, =planned, =copying, =copied, =finished, =stopped, =failed], error: [string, "null"], job: [string, "null"], began_at: [string, "null"], next_round_at: [string, "null"], progress: [{phase: [=listing, =copying], repository: string, done: {files: number, bytes: number}, total: [{files: number, bytes: number}, "null"], seconds_left: [number, "null"]}, "null"], rounds: {each: {round: number, ended_at: string, seconds: number, is_last: boolean, files: number, bytes: number, removed: number, failed: number, differences?: number, notes?: {each: string}}}, skipped_validators: {each: {repository: string, validators: {each: string}}}}, (body): {quick?: boolean, last?: boolean, force_deletions?: boolean, retry?: {repository?: string, path?: string}}}
  POST /api/v1/imports/{name}/secrets: {"200": {passwords: number, tokens: number, unchanged: number, notes: {each: string}}, (body): {file: string}}
  POST /api/v1/imports/{name}/stop: {"204": nothing}
  POST /api/v1/imports/{name}/verify: {"200": "*/*", (body): {users?: {each: {name: string, auth: [{username: string, password: string}, {token: string}, {header: string, value: string}]}}, address?: string, repositories?: {each: string}, sample?: integer, checksums?: boolean, publish?: boolean, reads?: {each: string}}}
  GET /api/v1/job-schedules: {"200": {items: {each: JobSchedule}}}
  PATCH /api/v1/job-schedules/{kind}: {"200": JobSchedule, (body): {every_seconds?: integer, at?: [string, "null"], is_paused?: boolean, input?: {any key?: unknown}}}
  GET /api/v1/jobs: {"200": {items: {each: Job}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, kind?: string, state?: [=waiting, =running, =done, =failed, =cancelled]}}
  POST /api/v1/jobs: {"201": Job, (body): {kind: string, input?: {any key?: unknown}, due_at?: string}}
  GET /api/v1/jobs/{id}: {"200": JobWithLog}
  POST /api/v1/jobs/{id}/cancel: {"200": Job}
  POST /api/v1/jobs/{id}/retry: {"200": Job}
  POST /api/v1/leases: {"201": Lease, (body): {node: string, repository: string, names: {each: string}, days?: number, copies?: integer}}
  GET /api/v1/leases: {"200": {items: {each: Lease}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/leases/{id}: {"200": Lease}
  POST /api/v1/leases/{id}/end: {"200": Lease}
  POST /api/v1/leases/{id}/recover: {"200": Lease}
  POST /api/v1/leases/{id}/renew: {"200": Lease, (body): {days: number}}
  POST /api/v1/leases/{id}/void: {"200": Lease, (body): {names: string, reason: string}}
  GET /api/v1/lock-files: {"200": {items: {each: LockFile}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  DELETE /api/v1/lock-files/{id}: {"204": nothing}
  GET /api/v1/lock-surveys: {"200": {items: {each: LockSurvey}}}
  GET /api/v1/lock-surveys/{id}: {"200": LockSurvey}
  POST /api/v1/lock-surveys/{id}/fetch: {"201": LockSurvey, (body): {place?: string}}
  GET /api/v1/log: {"200": Log}
  GET /api/v1/log/consistency: {"200": {checkpoint: string, proof: string}, (query): {from: integer, to?: integer}}
  POST /api/v1/log/rotate-key: {"200": {key: string, until: string}, (body): {overlap_days?: integer}}
  GET /api/v1/mail-server: {"200": MailServer}
  PUT /api/v1/mail-server: {"200": MailServer, (body): {host: string, port?: [integer, "null"], security?: [=starttls, =tls, =none], from?: [string, "null"], username?: [string, "null"], password?: string}}
  DELETE /api/v1/mail-server: {"204": nothing}
  POST /api/v1/mail-server/test: {"204": nothing, (body): {to: string}}
  GET /api/v1/mesh: {"200": Whereabouts}
  GET /api/v1/mesh/map: {"200": MeshMap}
  GET /api/v1/mesh/places/{place}/only: {"200": {items: {each: {repository: string, path: string, bytes: number}}, next: [string, "null"], silent: number}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/names: {"200": {items: {each: ExistingName}}, (query): {kind: [=user, =group, =role, =repository, =project], part?: string}}
  GET /api/v1/openapi.json: {"200": "*/*"}
  GET /api/v1/overview: {"200": Overview}
  POST /api/v1/password-links: {"200": {items: {each: {username: string, email: string, url: string, expires_at: string}}}, (body): {username?: string, days?: integer}}
  POST /api/v1/plugin-previews: {"200": PluginPreview, (body): {source?: string, url?: string, signed_by?: string, sha256?: string}}
  GET /api/v1/plugins: {"200": {items: {each: Plugin}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  POST /api/v1/plugins: {"201": Plugin, (body): {is_enabled?: boolean, repositories?: {each: string}, deadline_ms?: integer, when_broken?: [=refuse, =hold, =pass], only_reports?: boolean, settings?: {any key?: unknown}, source?: string, url?: string, signed_by?: string, sha256: string}}
  GET /api/v1/plugins/{name}: {"200": Plugin}
  PUT /api/v1/plugins/{name}: {"200": Plugin, (body): {is_enabled?: boolean, repositories?: {each: string}, deadline_ms?: integer, when_broken?: [=refuse, =hold, =pass], only_reports?: boolean, settings?: {any key?: unknown}, source?: string, url?: string, signed_by?: string, sha256: string}}
  PATCH /api/v1/plugins/{name}: {"200": Plugin, (body): {is_enabled?: boolean, repositories?: {each: string}, deadline_ms?: integer, when_broken?: [=refuse, =hold, =pass], only_reports?: boolean, settings?: {any key?: unknown}}}
  DELETE /api/v1/plugins/{name}: {"204": nothing}
  GET /api/v1/plugins/{name}/logs: {"200": {items: {each: {id: string, at: string, is_failure: boolean, text: string}}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  POST /api/v1/plugins/{name}/trials: {"202": Job, (body): {repository?: string}}
  GET /api/v1/popular-packages: {"200": {items: {each: PopularPackage}}, (query)?: {limit?: integer}}
  GET /api/v1/projects: {"200": {items: {each: Project}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  POST /api/v1/projects: {"201": Project, (body): {key: string, name?: string, description?: string, quota_bytes?: [integer, "null"]}}
  GET /api/v1/projects/{key}: {"200": Project}
  PATCH /api/v1/projects/{key}: {"200": Project, (body): {name?: string, description?: string, quota_bytes?: [integer, "null"]}}
  DELETE /api/v1/projects/{key}: {"204": nothing}
  PUT /api/v1/projects/{key}/groups/{name}: {"204": nothing, (query)?: {unknown?: [=accept, =refuse]}, (body): {role: string}}
  DELETE /api/v1/projects/{key}/groups/{name}: {"204": nothing}
  GET /api/v1/projects/{key}/retention: {"200": RetentionPolicy}
  PUT /api/v1/projects/{key}/retention: {"200": RetentionPolicy, (body): RetentionPolicy}
  GET /api/v1/projects/{key}/service-accounts: {"200": {items: {each: User}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  POST /api/v1/projects/{key}/service-accounts: {"201": User, (body): {username: string, role?: string}}
  DELETE /api/v1/projects/{key}/service-accounts/{name}: {"204": nothing}
  POST /api/v1/projects/{key}/service-accounts/{name}/tokens: {"201": NewToken, (body): {name: string, scopes?: {each: string}, expires_in_days?: [integer, "null"]}}
  GET /api/v1/projects/{key}/service-accounts/{name}/tokens: {"200": {items: {each: Token}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  DELETE /api/v1/projects/{key}/service-accounts/{name}/tokens/{id}: {"204": nothing}
  POST /api/v1/projects/{key}/service-accounts/{name}/tokens/{id}/rotate: {"201": NewToken, (body): {overlap_minutes?: integer, expires_in_days?: [integer, "null"]}}
  PUT /api/v1/projects/{key}/users/{username}: {"204": nothing, (body): {role: string}}
  DELETE /api/v1/projects/{key}/users/{username}: {"204": nothing}
  POST /api/v1/promotions: {"200": Promotion, (body): {release?: string, versions?: {each: string}, to?: string, dry_run?: boolean, accept_gaps?: string}}
  GET /api/v1/protection: {"200": GuardList, (query)?: {repository?: string}}
  GET /api/v1/protection/inbox: {"200": Inbox}
  POST /api/v1/protection/start: {"200": ProtectionStart, (body): {minimum_age_days?: integer, own_names?: {each: string}, only_reports?: boolean, distributions?: {each: string}, advisories_url?: string}}
  GET /api/v1/protection/unread: {"200": UnreadVersions, (query): {repository: string, limit?: string}}
  GET /api/v1/publishes: {"200": {items: {each: RecentPublish}}, (query)?: {limit?: integer}}
  GET /api/v1/quarantine: {"200": {items: {each: {repository: string, package: string, version: string, label: string, state: [=held, =rejected], reasons: {each: {validator: [string, "null"], reason: string}}, since: string, by: string, tags: {each: string}, files: {each: {path: string, size: number, sha256: string, is_new: boolean}}, bytes?: number, fingerprint: string}}, next: [string, "null"], total: number, repositories: {each: {key: string, total: number}}}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/recovery-key: {"200": RecoveryKey}
  PUT /api/v1/recovery-key: {"204": nothing, (body): {signing: string, sealing: string, endorsement?: string}}
  POST /api/v1/recovery-key/confirm: {"204": nothing, (body): {recovery_key: string}}
  POST /api/v1/recovery-key/generate: {"200": {recovery_key: string}}
  GET /api/v1/refusals: {"200": {items: {each: {rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable, =freeze, =unsigned, =plugin, =stage], repository: string, package: string, version: string, count: number, last_at: string}}, next: [string, "null"]}, (query)?: {limit?: string}}
  GET /api/v1/releases: {"200": {items: {each: {name: string, stages: {each: string}, formats: {each: string}, version_count: number, bytes: number, created_at: string, created_by: string, withheld_count: number}}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, stage?: string}}
  POST /api/v1/releases: {"201": Release, (body): {name?: string, stage?: string, versions: {each: string}}}
  GET /api/v1/releases/{name}: {"200": Release}
  POST /api/v1/releases/{name}/approvals: {"200": Release, (body): {to?: string}}
  GET /api/v1/releases/{name}/sbom: {"200": "*/*", (query)?: {format?: [=cyclonedx, =spdx]}}
  POST /api/v1/repositories: {"201": Repository, (body): {key: string, format: string, repo_type?: [=local, =remote, =virtual], name?: string, description?: string, is_public?: boolean, project?: [string, "null"], allow_redeploy?: boolean, immutable_tags?: {each: string}, quota_bytes?: [integer, "null"], upstream_url?: [string, "null"], upstream_mirrors?: {each: string}, upstream_auth?: [{username: string, password: string}, {token: string}, {header: string, value: string}, "null"], upstream_other_auth?: {any key?: [{username: string, password: string, url: string}, {token: string, url: string}, {header: string, value: string, url: string}, "null"]}, upstream_keys?: [string, "null"], metadata_ttl_seconds?: [integer, "null"], max_staleness_seconds?: [integer, "null"], merge_remote_members?: boolean, publish_to?: [string, "null"], settings?: {any key?: [string, number, "null"]}, former_names?: {each: string}, hosts?: {each: string}, mirror_of?: {each: string}, minimum_age_days?: [integer, "null"], minimum_age_exceptions?: {each: string}, blocked?: {each: Block}, reserved_names?: {each: string}, merged_names?: {each: string}, quarantine_new_versions?: boolean, cooldown_days?: [integer, "null"], cooldown_exceptions?: {each: string}, hold_new_versions?: boolean, as_read?: {any key?: unknown}, members?: {each: string}}}
  GET /api/v1/repositories: {"200": {items: {each: Repository}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, format?: string, repo_type?: [=local, =remote, =virtual], name?: string}}
  PATCH /api/v1/repositories/{key}: {"200": Repository, (body): {name?: string, description?: string, is_public?: boolean, project?: [string, "null"], allow_redeploy?: boolean, immutable_tags?: {each: string}, quota_bytes?: [integer, "null"], upstream_url?: [string, "null"], upstream_mirrors?: {each: string}, upstream_auth?: [{username: string, password: string}, {token: string}, {header: string, value: string}, "null"], upstream_other_auth?: {any key?: [{username: string, password: string, url: string}, {token: string, url: string}, {header: string, value: string, url: string}, "null"]}, upstream_keys?: [string, "null"], metadata_ttl_seconds?: [integer, "null"], max_staleness_seconds?: [integer, "null"], merge_remote_members?: boolean, publish_to?: [string, "null"], settings?: {any key?: [string, number, "null"]}, former_names?: {each: string}, hosts?: {each: string}, mirror_of?: {each: string}, minimum_age_days?: [integer, "null"], minimum_age_exceptions?: {each: string}, blocked?: {each: Block}, reserved_names?: {each: string}, merged_names?: {each: string}, quarantine_new_versions?: boolean, cooldown_days?: [integer, "null"], cooldown_exceptions?: {each: string}, hold_new_versions?: boolean, as_read?: {any key?: unknown}, key?: string, format?: string, repo_type?: [=local, =remote, =virtual], members?: {each: string}, created_at?: string, snapshot_of?: string, url?: string, used_bytes?: [number, "null"]}}
  DELETE /api/v1/repositories/{key}: {"204": nothing}
  GET /api/v1/repositories/{key}: {"200": Repository}
  GET /api/v1/repositories/{key}/access: {"200": {items: {each: WhoMay}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, action?: [=read, =write, =delete, =admin, =audit], path?: string}}
  GET /api/v1/repositories/{key}/artifacts: {"200": {items: {each: Artifact}, next: [string, "null"]}, (query)?: {prefix?: string, after?: string, limit?: string}}
  PUT /api/v1/repositories/{key}/artifacts/{path}: {"201": "*/*", (body): application/octet-stream}
  DELETE /api/v1/repositories/{key}/artifacts/{path}: {"204": nothing}
  PATCH /api/v1/repositories/{key}/artifacts/{path}: {"200": {properties: {any key?: string}}, (body): {properties: {any key?: [string, "null"]}}}
  GET /api/v1/repositories/{key}/artifacts/{path}: {"200": ArtifactDetail}
  POST /api/v1/repositories/{key}/artifacts/{path}/restore: {"200": Artifact}
  GET /api/v1/repositories/{key}/compare: {"200": Comparison, (query): {package: string, from: string, to: string, after?: string, limit?: string}}
  POST /api/v1/repositories/{key}/components: {"204": nothing, (body): application/octet-stream}
  GET /api/v1/repositories/{key}/contents/{path}: {"200": Contents, (query)?: {entry?: string, after?: string, limit?: string}}
  GET /api/v1/repositories/{key}/copies/{path}: {"200": Copies}
  GET /api/v1/repositories/{key}/download/{path}: {"200": "*/*"}
  GET /api/v1/repositories/{key}/explain: {"200": Explanation, (query): {package: string, version?: string}}
  GET /api/v1/repositories/{key}/folders: {"200": {items: {each: FolderEntry}, next: [string, "null"]}, (query)?: {path?: string, after?: string, limit?: string}}
  GET /api/v1/repositories/{key}/grants: {"200": {items: {each: Grant}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, path?: string}}
  GET /api/v1/repositories/{key}/guide: {"200": Guide, (query)?: {site?: string}}
  GET /api/v1/repositories/{key}/held: {"200": {items: {each: HeldVersion}, next: [string, "null"], total: number}, (query)?: {state?: [=held, =rejected], limit?: string, after?: string}}
  GET /api/v1/repositories/{key}/held/file: {"200": "*/*", (query): {package: string, version?: string, path: string}}
  POST /api/v1/repositories/{key}/held/reject: {"200": DecidedVersions, (body): {versions: {each: [string, {package: string, version?: string, fingerprint?: string}, {label: string, fingerprint?: string}]}, reason?: string}}
  POST /api/v1/repositories/{key}/held/release: {"200": DecidedVersions, (body): {versions: {each: [string, {package: string, version?: string, fingerprint?: string}, {label: string, fingerprint?: string}]}, reason?: string}}
  POST /api/v1/repositories/{key}/lock-files: {"201": {id: string, name: string, repository: string, owner: string, project: [string, "null"], saved_at: string, versions: integer, unchecked: integer}, (query): {file?: string, platform?: string, name: string, project?: string}, (body): application/octet-stream}
  POST /api/v1/repositories/{key}/lock-surveys: {"201": LockSurvey, (query)?: {file?: string, platform?: string, place?: string}, (body): application/octet-stream}
  POST /api/v1/repositories/{key}/lock-surveys/node: {"200": "*/*", (body): {platform?: string, items: {each: {package: string, version: [string, =], files: {each: {name?: string, sums: {each: string}}}}}, node: string, fetch?: boolean}}
  POST /api/v1/repositories/{key}/members: {"201": {items: {each: Member}}, (body): {member_key: string, priority?: integer}}
  GET /api/v1/repositories/{key}/members: {"200": {items: {each: Member}}}
  DELETE /api/v1/repositories/{key}/members/{member_key}: {"204": nothing}
  GET /api/v1/repositories/{key}/package: {"200": Package, (query): {package: string}}
  GET /api/v1/repositories/{key}/package/history: {"200": {items: {each: PackageHistoryEntry}, next: [string, "null"]}, (query): {package: string, after?: string, limit?: string}}
  GET /api/v1/repositories/{key}/package/versions: {"200": {items: {each: {version: string, id: string, tags: {each: string}, published_at: [string, "null"], first_seen_at?: string, bytes: [number, "null"], deprecated: [string, "null"], withdrawn: [string, "null"], platforms: {each: string}, path: [string, "null"], refusal: [{rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable], reason: string, until: [string, "null"]}, "null"], details?: {published_by: [string, "null"], downloads: [number, "null"], install: [string, "null"], assessment?: BriefAssessment}}}, next: [string, "null"]}, (query): {package: string, tagged?: [=true, =false], stored?: [=true, =false], details?: [=true, =false], after?: string, limit?: string}}
  GET /api/v1/repositories/{key}/packages: {"200": {items: {each: ListedPackage}, next: [string, "null"]}, (query)?: {sort?: [=name, =published, =size, =downloads], descending?: [=true, =false], prefix?: string, name?: string, tags?: [=true, =false], after?: string, limit?: string}}
  POST /api/v1/repositories/{key}/places: {"200": {items: {each: {package: string, repository: [string, "null"]}}}, (body): {packages: {each: string}}}
  POST /api/v1/repositories/{key}/prefetch: {"200": "*/*", (body): {platform?: string, items: {each: {package: string, version: [string, =], files: {each: {name?: string, sums: {each: string}}}}}}}
  GET /api/v1/repositories/{key}/proof/{path}: {"200": {checkpoint: string, file: {number: integer, salt: string, body: string, siblings: string}, repository: {number: integer, salt: string, body: string, siblings: string}}}
  POST /api/v1/repositories/{key}/prove: {"200": LockProofs, (body): {platform?: string, items: {each: {package: string, version: [string, =], files: {each: {name?: string, sums: {each: string}}}}}, cosigned?: boolean, length?: integer}}
  GET /api/v1/repositories/{key}/quarantine: {"200": {items: {each: HeldVersion}, next: [string, "null"], total: number}, (query)?: {state?: [=held, =rejected], limit?: string, after?: string}}
  POST /api/v1/repositories/{key}/quarantine/approve: {"200": DecidedVersions, (body): {versions: {each: [string, {package: string, version?: string, fingerprint?: string}, {label: string, fingerprint?: string}]}, reason?: string}}
  GET /api/v1/repositories/{key}/quarantine/changes: {"200": {items: {each: ChangedFile}, next: [string, "null"], unchanged: number, is_complete: boolean, version: HeldVersion, tree?: {each: {name: string, path: string, size: number}}, to: {version: string, licence: [string, "null"], dependencies: {each: {name: string, range: string, kind: string}}}, from: [{version: string, licence: [string, "null"], dependencies: {each: {name: string, range: string, kind: string}}}, "null"]}, (query): {package: string, version?: string, after?: string, limit?: string}}
  GET /api/v1/repositories/{key}/quarantine/contents: {"200": Contents, (query): {entry?: string, after?: string, limit?: string, package: string, version?: string, path: string, side?: [=from, =to]}}
  GET /api/v1/repositories/{key}/quarantine/file: {"200": "*/*", (query): {package: string, version?: string, path: string}}
  POST /api/v1/repositories/{key}/quarantine/reject: {"200": DecidedVersions, (body): {versions: {each: [string, {package: string, version?: string, fingerprint?: string}, {label: string, fingerprint?: string}]}, reason?: string}}
  POST /api/v1/repositories/{key}/ready: {"200": {items: {each: LockedState}}, (body): {platform?: string, items: {each: {package: string, version: [string, =], files: {each: {name?: string, sums: {each: string}}}}}}}
  GET /api/v1/repositories/{key}/removed: {"200": {items: {each: RemovedVersion}, next: [string, "null"]}, (query)?: {package?: string, after?: string, limit?: string}}
  GET /api/v1/repositories/{key}/retention: {"200": RetentionPolicy}
  PUT /api/v1/repositories/{key}/retention: {"200": RetentionPolicy, (body): RetentionPolicy}
  POST /api/v1/repositories/{key}/retention/preview: {"200": {items: {each: RetentionVictim}, next: [string, "null"], silent_nodes: {each: {node: string, since: [string, "null"]}}, restore_days: number}, (body): {policy?: RetentionPolicy, project_policy?: RetentionPolicy, after?: string, limit?: integer}}
  GET /api/v1/repositories/{key}/retention/removals: {"200": {items: {each: RetentionRemoval}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, job?: string, package?: string}}
  POST /api/v1/repositories/{key}/retention/restore: {"202": {job: string}, (body): {job?: string, package?: string}}
  POST /api/v1/repositories/{key}/rotate-key: {"200": {fingerprint: string, until: string}, (body): {overlap_days?: integer}}
  GET /api/v1/repositories/{key}/rules: {"200": RuleList}
  GET /api/v1/repositories/{key}/sbom: {"200": "*/*", (query)?: {format?: [=cyclonedx, =spdx], contents?: [=true, =false]}}
  GET /api/v1/repositories/{key}/signature-policy: {"200": {policy: [SignaturePolicy, "null"], schemes: {each: [=sigstore, =notation, =openpgp]}, why_not: [string, "null"], warnings: {each: string}, has_trust_root: boolean}}
  PUT /api/v1/repositories/{key}/signature-policy: {"200": {policy: [SignaturePolicy, "null"], schemes: {each: [=sigstore, =notation, =openpgp]}, why_not: [string, "null"], warnings: {each: string}, has_trust_root: boolean}, (body): SignaturePolicy}
  DELETE /api/v1/repositories/{key}/signature-policy: {"204": nothing}
  GET /api/v1/repositories/{key}/signatures: {"200": {items: {each: SignatureVerdict}, next: [string, "null"], counts: {verified: number, missing: number, failed: number}, is_verifying: boolean}, (query)?: {state?: [=verified, =missing, =failed], limit?: string, after?: string}}
  POST /api/v1/repositories/{key}/signatures/preview: {"200": {items: {each: SignatureVerdict}, next: [string, "null"]}, (body): {policy?: SignaturePolicy, after?: string, limit?: integer}}
  POST /api/v1/repositories/{key}/signatures/verify: {"202": {job: string}}
  POST /api/v1/repositories/{key}/snapshots: {"201": Snapshot, (body): {name: string, description?: string}}
  GET /api/v1/repositories/{key}/snapshots: {"200": {items: {each: Snapshot}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/repositories/{key}/statistics: {"200": Statistics, (query)?: {path?: string, days?: integer}}
  PUT /api/v1/repositories/{key}/upload/{name}: {"201": PublishedFile, (body): application/octet-stream}
  POST /api/v1/repositories/{key}/uploads: {"201": Upload, (body): {size: integer, name?: string}}
  GET /api/v1/repositories/{key}/uploads/{id}: {"200": Upload}
  PATCH /api/v1/repositories/{key}/uploads/{id}: {"200": Upload, (query): {offset: integer}, (body): application/octet-stream}
  DELETE /api/v1/repositories/{key}/uploads/{id}: {"204": nothing}
  POST /api/v1/repositories/{key}/uploads/{id}/publish: {"201": PublishedFile, (body): {name: string, fields?: {any key?: string}}}
  GET /api/v1/repositories/{key}/usage: {"200": {items: {each: PackageUsage}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, order?: [=largest, =least_used]}}
  GET /api/v1/repositories/{key}/usage/versions: {"200": {items: {each: VersionUsage}, next: [string, "null"]}, (query): {limit?: string, after?: string, package: string}}
  GET /api/v1/repositories/{key}/version: {"200": PackageVersionDetail, (query): {package: string, version?: string}}
  GET /api/v1/repositories/{key}/version/advisories: {"200": {is_checked: boolean, items: {each: VersionAdvisory}}, (query): {package: string, version?: string}}
  GET /api/v1/repositories/{key}/version/assessment: {"200": Assessment, (query): {package: string, version?: string, least?: [=unknown, =low, =moderate, =high, =critical, =malware], wait?: [=true, =false]}}
  GET /api/v1/repositories/{key}/version/builds: {"200": {built_by: {each: Build}, used_by: {each: Build}, next: [string, "null"], has_more: boolean}, (query): {limit?: string, after?: string, package: string, version?: string}}
  GET /api/v1/repositories/{key}/version/inventory: {"200": {items: {each: {format: string, package: string, version: string, relation: [=itself, =contains, =pins, =needs], through: [string, "null"], path: [string, "null"], platform: [string, "null"], is_certain: boolean, is_blocked: boolean, advisories: {each: {id: string, severity: [=unknown, =low, =moderate, =high, =critical, =malware], is_excepted: boolean}}}}, next: [string, "null"], total: integer, assessment: BriefAssessment}, (query): {package: string, version?: string, name?: string, after?: string, limit?: string}}
  GET /api/v1/repositories/{key}/version/plugin-facts: {"200": {items: {each: {plugin: string, label: string, value: string, url: [string, "null"]}}, is_complete: boolean}, (query): {package: string, version?: string}}
  GET /api/v1/repositories/{key}/version/releases: {"200": VersionReleases, (query): {package: string, version?: string}}
  GET /api/v1/repositories/{key}/version/sbom: {"200": "*/*", (query): {package: string, version?: string, platform?: string, format?: [=cyclonedx, =spdx]}}
  GET /api/v1/repositories/{key}/version/sboms: {"200": {items: {each: {id: [string, "null"], origin: [=generated, =attached, =attestation], format: [=cyclonedx, =spdx], subject: string, referrer: [string, "null"], bytes: [number, "null"], download_url: string}}}, (query): {package: string, version?: string, platform?: string}}
  POST /api/v1/repositories/{key}/version/sboms: {"201": {id: string, format: [=cyclonedx, =spdx], package: string, version: string}, (query): {package: string, version?: string, platform?: string}, (body): application/octet-stream}
  GET /api/v1/repositories/{key}/version/sboms/{id}: {"200": "*/*", (query): {package: string, version?: string, platform?: string}}
  DELETE /api/v1/repositories/{key}/version/sboms/{id}: {"204": nothing, (query): {package: string, version?: string, platform?: string}}
  GET /api/v1/repositories/{key}/version/signatures: {"200": SignatureVerdict, (query): {package: string, version: string}}
  GET /api/v1/repositories/{key}/withheld: {"200": {items: {each: WithheldVersion}, next: [string, "null"], gap?: string}, (query)?: {limit?: string, after?: string, package?: string}}
  GET /api/v1/roles: {"200": {items: {each: Role}}}
  POST /api/v1/roles: {"201": Role, (body): {name: string, description?: string, actions: {each: [=read, =write, =delete, =admin, =audit]}}}
  PATCH /api/v1/roles/{name}: {"200": Role, (body): {description?: string, actions?: {each: [=read, =write, =delete, =admin, =audit]}}}
  DELETE /api/v1/roles/{name}: {"204": nothing}
  GET /api/v1/rules: {"200": RuleList}
  POST /api/v1/rules/advisories: {"201": Rule, (body): {only_reports?: boolean, block_from: [=low, =moderate, =high, =critical, =malware]}}
  POST /api/v1/rules/block-list: {"201": {ids: {each: string}, only_reports: boolean, repositories: {each: string}}, (body): {repository?: string, project?: string, format?: string, only_reports?: boolean, blocks: {each: {name?: string, versions?: string, digest?: string, licence?: string, reason: string}}}}
  POST /api/v1/rules/blocks: {"201": Rule, (body): {repository?: string, project?: string, format?: string, only_reports?: boolean, name?: string, versions?: string, digest?: string, licence?: string, reason: string, platforms?: {each: string}}}
  POST /api/v1/rules/minimum-age: {"201": Rule, (body): {repository?: string, only_reports?: boolean, days: integer, exceptions?: {each: string}}}
  POST /api/v1/rules/reserved-names: {"201": Rule, (body): {repository?: string, project?: string, format?: string, only_reports?: boolean, name: string}}
  DELETE /api/v1/rules/{id}: {"204": nothing}
  POST /api/v1/rules/{id}/enforce: {"200": Rule}
  GET /api/v1/rules/{id}/report: {"200": RuleReport, (query)?: {days?: integer}}
  GET /api/v1/safeguards: {"200": Safeguards}
  PATCH /api/v1/safeguards: {"200": Safeguards, (body): {minimum_age_days?: integer, exceptions?: {each: string}, undated?: [=wait, =allow], nothing_newer_than?: [string, "null"], downloader_days?: integer}}
  GET /api/v1/search/artifacts: {"200": {items: {each: Artifact}, next: [string, "null"]}, (query)?: {name?: string, version?: string, path?: string, checksum?: string, repository?: string, after?: string, limit?: string}}
  GET /api/v1/search/dependents: {"200": {items: {each: Dependent}, next: [string, "null"]}, (query): {format: string, package: string, after?: string, limit?: string}}
  GET /api/v1/search/packages: {"200": {items: {each: FoundPackage}, next: [string, "null"], is_complete: boolean, notice?: string, counts?: SearchCounts}, (query)?: {q?: string, format?: string, repository?: string, licence?: string, sort?: [=best, =newest], counts?: [=true, =false], assess?: [=true, =false], after?: string, limit?: string}}
  GET /api/v1/snippets: {"200": {items: {each: {key: string, format: string, url: string, snippet: string}}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/stages: {"200": {items: {each: Stage}, next: [string, "null"]}}
  POST /api/v1/stages: {"201": Stage, (body): {name: string, after?: [string, "null"], repositories?: {each: string}, sealed?: boolean, signed?: boolean, provenance?: boolean, advisories_from?: [=low, =moderate, =high, =critical, =malware, "null"], refuse_unrated?: boolean, tolerated_gaps?: {each: [=no_source, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence]}, validators?: {each: string}, approvals?: integer, approvers?: [string, "null"]}}
  GET /api/v1/stages/{name}: {"200": Stage}
  PATCH /api/v1/stages/{name}: {"200": Stage, (body): {after?: [string, "null"], repositories?: {each: string}, sealed?: boolean, signed?: boolean, provenance?: boolean, advisories_from?: [=low, =moderate, =high, =critical, =malware, "null"], refuse_unrated?: boolean, tolerated_gaps?: {each: [=no_source, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence]}, validators?: {each: string}, approvals?: integer, approvers?: [string, "null"]}}
  DELETE /api/v1/stages/{name}: {"204": nothing}
  POST /api/v1/stages/{name}/rollback: {"200": Rollback, (body): {release?: string, dry_run?: boolean}}
  GET /api/v1/subscriptions: {"200": {items: {each: Subscription}, next: [string, "null"], event_types: {each: {type: string, when: string}}, mail_problem: [string, "null"]}, (query)?: {limit?: string, after?: string, show?: [=mine, =all, =failing]}}
  POST /api/v1/subscriptions: {"201": Subscription, (body): {repository: string, package?: string, events?: {each: [=version.affected, =version.held, =version.rejected, =version.released, =version.blocked, =version.published, =version.removed, =version.restored, =tag.moved, =repository.changed]}, to?: [=me, =group, =slack, =teams, =mattermost], group?: string, url?: string, daily_at?: integer}}
  PATCH /api/v1/subscriptions/{id}: {"200": Subscription, (body): {has_left: boolean}}
  DELETE /api/v1/subscriptions/{id}: {"204": nothing}
  POST /api/v1/test-messages: {"200": {sent_to: string}, (body): {id?: string}}
  GET /api/v1/traffic: {"200": {items: {each: HourOfTraffic}}, (query)?: {hours?: integer}}
  GET /api/v1/trust-root: {"200": TrustRoot}
  PUT /api/v1/trust-root: {"200": TrustRoot, (body): application/octet-stream}
  DELETE /api/v1/trust-root: {"204": nothing}
  GET /api/v1/trust-rules: {"200": {items: {each: TrustRule}}}
  PUT /api/v1/trust-rules/{key}: {"204": nothing, (body): {issuer: string, audiences?: {each: string}, claims: {any key?: [string, {each: string}]}, account: string, scopes: {each: string}, lifetime_minutes?: integer, allow_pull_requests?: boolean, reusable?: boolean, max_age_minutes?: integer, jwks_uri?: string, jwks?: {keys: {each: unknown}}, allow_http?: boolean}}
  DELETE /api/v1/trust-rules/{key}: {"204": nothing}
  GET /api/v1/upstreams: {"200": {items: {each: Upstream}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, repository?: string, troubled?: [=true, =false]}}
  POST /api/v1/upstreams/{key}/check: {"200": {status: [number, "null"], reason: [string, "null"]}}
  GET /api/v1/usage: {"200": {items: {each: RepositoryUsage}, next: [string, "null"], store: [{bytes: number, at: string}, "null"]}, (query)?: {limit?: string, after?: string, days?: integer, order?: [=key, =largest, =freed, =grown, =least_used]}}
  GET /api/v1/users: {"200": {items: {each: User}, next: [string, "null"]}, (query)?: {limit?: string, after?: string, prefix?: string}}
  POST /api/v1/users: {"201": User, (body): {username: string, password?: string, email?: [=, string], is_admin?: boolean, groups?: {each: string}}}
  GET /api/v1/users/{username}: {"200": User}
  PATCH /api/v1/users/{username}: {"200": User, (body): {email?: [=, string], is_admin?: boolean, is_disabled?: boolean, groups?: {each: string}}}
  DELETE /api/v1/users/{username}: {"204": nothing}
  GET /api/v1/users/{username}/access: {"200": {items: {each: WhatOneMay}, next: [string, "null"], is_admin: boolean, is_disabled: boolean}, (query)?: {limit?: string, after?: string, repository?: string, path?: string}}
  GET /api/v1/users/{username}/passkeys: {"200": {items: {each: Passkey}}}
  DELETE /api/v1/users/{username}/passkeys/{id}: {"204": nothing}
  PUT /api/v1/users/{username}/password: {"204": nothing, (body): {password: string, current_password?: string}}
  DELETE /api/v1/users/{username}/second-factor: {"204": nothing}
  DELETE /api/v1/users/{username}/sessions: {"204": nothing}
  GET /api/v1/users/{username}/tokens: {"200": {items: {each: Token}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/webhooks: {"200": {items: {each: Webhook}, event_types: {each: {type: string, summary: string}}}}
  POST /api/v1/webhooks: {"201": WebhookWithSecret, (body): {name: string, url: string, events?: {each: [=version.published, =version.cached, =files.added, =files.removed, =version.removed, =version.restored, =version.blocked, =version.affected, =version.held, =version.released, =version.rejected, =tag.moved, =release.created, =release.approved, =release.promoted, =release.rolled_back, =repository.created, =repository.changed, =repository.removed, =job.failed, =backup.late, =credential.expiring, =node.alarm, =webhook.paused]}, versions_only?: boolean, repository?: [string, "null"], project?: [string, "null"], is_enabled?: boolean, format?: [=cloudevents, =json, =chat, =github], header?: [string, "null"], secret?: string, may_block?: boolean}}
  GET /api/v1/webhooks/{name}: {"200": Webhook}
  PATCH /api/v1/webhooks/{name}: {"200": Webhook, (body): {url?: string, events?: {each: [=version.published, =version.cached, =files.added, =files.removed, =version.removed, =version.restored, =version.blocked, =version.affected, =version.held, =version.released, =version.rejected, =tag.moved, =release.created, =release.approved, =release.promoted, =release.rolled_back, =repository.created, =repository.changed, =repository.removed, =job.failed, =backup.late, =credential.expiring, =node.alarm, =webhook.paused]}, versions_only?: boolean, repository?: [string, "null"], project?: [string, "null"], is_enabled?: boolean, format?: [=cloudevents, =json, =chat, =github], header?: [string, "null"], secret?: string, may_block?: boolean}}
  DELETE /api/v1/webhooks/{name}: {"204": nothing}
  GET /api/v1/webhooks/{name}/deliveries: {"200": {items: {each: WebhookDelivery}, next: [string, "null"]}, (query)?: {limit?: string, after?: string}}
  GET /api/v1/webhooks/{name}/deliveries/{id}: {"200": WebhookDeliveryWithEvent}
  POST /api/v1/webhooks/{name}/deliveries/{id}/send: {"200": WebhookDeliveryWithEvent}
  POST /api/v1/webhooks/{name}/rotate: {"200": WebhookWithSecret, (body): {overlap_minutes?: integer}}
  POST /api/v1/webhooks/{name}/test: {"200": WebhookDeliveryWithEvent}
  GET /api/v1/who-uses: {"200": WhoUses, (query): {q: string, format?: string, limit?: integer}}
  POST /api/v1/who-uses/block: {"200": {repositories: {each: string}, rule?: string, blocked_images?: {each: string}, unseen_images?: {each: string}, unblocked_images?: {each: string}, released_images?: {each: string}}, (body): {q: string, format?: string, reason: string, only_reports?: boolean}}
  POST /api/v1/who-uses/unblock: {"200": {repositories: {each: string}, rule?: string, blocked_images?: {each: string}, unseen_images?: {each: string}, unblocked_images?: {each: string}, released_images?: {each: string}}, (body): {q: string, format?: string}}
schemas:
  Problem: {type: string, title: string, status: integer, detail: string, code: string, request_id: string, documentation_url?: string}
  AuditEntry: {id: number, at: string, username: string, action: string, subject: string, outcome: string, request_id: string, remote: string, detail: {any key?: unknown}, sentence: string}
  AuditHead: {id: number, hash: string}
  HeldAdvisory: {id: string, aliases: {each: string}, summary: string, severity: [=unknown, =low, =moderate, =high, =critical, =malware], cvss: [{vector: string, score: number}, "null"], url: [string, "null"], published_at: [string, "null"], modified_at: string, packages: {each: string}, examples: {each: {repository: string, package: string, version: string, is_blocked: boolean}}, versions: number, blocked: number, undecided: number}
  Advisory: {id: string, aliases: {each: string}, summary: string, severity: [=unknown, =low, =moderate, =high, =critical, =malware], cvss: [{vector: string, score: number}, "null"], url: [string, "null"], published_at: [string, "null"], modified_at: string, withdrawn_at: [string, "null"], same_as: {each: string}, related: {each: string}, referred_to_by: {each: string}, affected: {each: {format: string, package: string, release: [string, "null"], ranges: {each: string}, versions: {each: string}, is_partial: boolean}}}
  AffectedVersion: {repository: string, format: string, package: string, version: string, state: [=blocked, =excepted, =affected, =undecided], excepted_until: [string, "null"], fixed_in: {each: string}}
  AdvisoryException: {id: string, advisory: string, package: [string, "null"], repository: [string, "null"], owner: string, reason: string, until: string, is_ended: boolean, created_at: string, created_by: string}
  AdvisoryPolicy: {block_from: [=low, =moderate, =high, =critical, =malware], own_names: {each: string}, releases: {any key?: {each: string}}}
  AdvisorySource: {name: string, url: [string, "null"], formats: {each: string}, coverage: {each: {ecosystem: string, covers: [=all, =vulnerabilities, =malware, =none], is_declared: boolean}}, advisories: number, malware: number, withdrawn: number, partial: number, size_bytes: number, changed_at: [string, "null"], checked_at: [string, "null"], problem: [string, "null"], warning: [string, "null"]}
  AdvisoryImport: {read: number, added: number, changed: number, other_ecosystems: number, unreadable: number, unrated: number, problems: {each: string}, coverage: {each: {ecosystem: string, covers: [=all, =vulnerabilities, =malware, =none], is_declared: boolean}}, affected: number, blocked: number, blocked_local: {each: {repository: string, package: string}}, match_ms: number}
  Session: {access_token: string, refresh_token: string, token_type: =Bearer, expires_in: integer}
  Token: {id: string, name: string, username: string, scopes: {each: string}, created_at: string, expires_at: [string, "null"], replaced_by?: string, last_used_at?: string, last_used_from?: string}
  ExchangedToken: {access_token: string, token_type: =Bearer, expires_in: integer, username: string, scopes: {each: string}}
  ConsoleSession: {id: string, method: string, created_at: string, seen_at: string, remote: string, agent: string}
  NewToken: {id: string, name: string, username: string, scopes: {each: string}, created_at: string, expires_at: [string, "null"], replaced_by?: string, last_used_at?: string, last_used_from?: string, value: string, old_value_valid_until?: [string, "null"]}
  BackupSettings: {place: [string, "null"], access_key_id: [string, "null"], keep: string, alarm_hours: number, is_suspended: boolean, from_process: {each: string}}
  Backups: {items: {each: Backup}, is_on: boolean, is_late: boolean, newest_at: [string, "null"]}
  Backup: {id: string, at: string, full_at: string, begun_at: [string, "null"], epoch: number, number: number, blobs: number, bytes: number, version: string}
  Job: {id: string, kind: string, input: {any key?: unknown}, state: [=waiting, =running, =done, =failed, =cancelled], is_cancelled: boolean, created_by: string, created_at: string, due_at: string, started_at: [string, "null"], ended_at: [string, "null"], progress: [{done: number, total: [number, "null"], unit: string}, "null"], result: [{any key?: unknown}, "null"], error: [string, "null"]}
  Build: {id: string, system: [string, "null"], name: [string, "null"], number: [string, "null"], url: [string, "null"], source: [string, "null"], commit: [string, "null"], ref: [string, "null"], verified: {each: [=system, =name, =number, =url, =source, =commit, =ref]}, issuer: [string, "null"], owner: string, started_at: string, ended_at: [string, "null"], exit_code: [integer, "null"], outputs: {each: {repository: string, format: string, package: string, version: string}}, output_versions: integer}
  ConfigurationResult: {changes: {each: {action: [=create, =update, =remove], section: string, noun: string, name: string, fields: {each: {field: string, before: unknown, after: unknown}}}}, unchanged: integer, notes: {each: string}, problems: {each: {document?: integer, path: {each: [string, integer]}, message: string}}}
  Disk: {total_bytes: number, free_bytes: number, has_files: boolean, growth_bytes_per_day: [number, "null"], full_at: [string, "null"]}
  DoctorReport: {checked_at: string, site: string, findings: {each: DoctorFinding}}
  DoctorFinding: {check: string, state: [=failure, =warning, =advice, =ok], text: string, remedy: [string, "null"], page: [string, "null"]}
  JoinToken: {id: string, join_token: string, expires_at: string}
  EdgeNode: {id: string, name: string, status: [=pending, =online, =offline, =revoked, =key], replaced_by: [string, "null"], repositories: {each: string}, witness: boolean, sync_policies: {each: {repository: string, mode: string, include: {each: string}, exclude: {each: string}, pin?: boolean, window?: string}}, created_at: string, last_heartbeat: [string, "null"], lag: [number, "null"], is_loading?: boolean, traffic?: {to_clients_bytes: [number, "null"], to_peers_bytes: number, from_primary_bytes: number, from_peers_bytes: number}, recent_traffic?: [{since: string, to_clients_bytes: number, to_peers_bytes: number, from_primary_bytes: number, from_upstreams_bytes: number, from_peers_bytes: number, rebuilt_bytes: number, patch_bytes: number, saved_bytes: number}, "null"], cache_used_bytes: [number, "null"], cache_limit_bytes: [number, "null"], peers: [number, "null"], site: [string, "null"], region: [string, "null"], is_hub: boolean, url: [string, "null"], version: [string, "null"], sync_requested_at: [string, "null"], alarm: [string, "null"], join_key: [{used: number, uses: [number, "null"], expires_at: string}, "null"]}
  Format: {name: string, alias?: string, title: string, versioning: [=none, =tags, =numbers, =prereleases], clients: {each: string}, has_remote: boolean, has_signed_upstreams: boolean, upstream_hint: [string, "null"]}
  Grant: {id: string, user: [string, "null"], group: [string, "null"], token: [string, "null"], repository: string, path: string, is_exact: boolean, effect: [=allow, =deny], role: [string, "null"], actions: {each: [=read, =write, =delete, =admin, =audit]}, warnings: {each: string}}
  Group: {name: string, description: string, members: number, created_at: [string, "null"]}
  GroupDetail: {name: string, description: string, members: {each: string}, created_at: [string, "null"]}
  IdentityProvider: {key: string, kind: string, title: string, enabled: boolean, settings: {any key?: unknown}}
  LinkedIdentity: {subject: string, username: string, last_at: string}
  JobSchedule: {kind: string, summary: string, input: {any key?: unknown}, every_seconds: number, at: [string, "null"], is_paused: boolean, next_at: string}
  JobWithLog: {id: string, kind: string, input: {any key?: unknown}, state: [=waiting, =running, =done, =failed, =cancelled], is_cancelled: boolean, created_by: string, created_at: string, due_at: string, started_at: [string, "null"], ended_at: [string, "null"], progress: [{done: number, total: [number, "null"], unit: string}, "null"], result: [{any key?: unknown}, "null"], error: [string, "null"], log: {each: {at: string, line: string}}}
  Lease: {id: string, repository: [string, "null"], node: string, node_name: [string, "null"], names: {each: string}, status: [=active, =ended, =closed], created_at: string, until: string, copies: number, closed_at: [string, "null"], closed_by: [string, "null"], voided: {each: {names: string, reason: string, at: string, by: string}}}
  LockFile: {id: string, name: string, repository: string, owner: string, project: [string, "null"], saved_at: string}
  LockSurvey: {id: string, repository: string, started_at: string, is_fetching: boolean, versions: number, elsewhere: {each: string}, places: {each: {id: string, name: string, site: [string, "null"], state: [=asked, =working, =complete, =silent, =failed], done: number, held: number, fetched_bytes: number, missing: {each: {package: string, version: string, reason: string}}, problem: [string, "null"]}}}
  Log: {fleet: string, key: string, checkpoint: string, witnessed: [string, "null"], witnesses: {each: string}, older: {each: {key: string, until: string}}, successions: {each: string}}
  MailServer: {host: [string, "null"], port: [number, "null"], security: string, username: [string, "null"], from: [string, "null"], from_process: {each: string}}
  Whereabouts: {share: number, silent: number, places: {each: {place: string, nodes: number, blobs: number, bytes: number, only_here: {blobs: number, bytes: number}}}, repositories: {each: {key: string, blobs: number, bytes: number, copies: number, single: {blobs: number, bytes: number}, none: {blobs: number, bytes: number}}}}
  MeshMap: {places: {each: {place: string, region: [string, "null"], nodes: {each: {id: string, name: string, status: string, is_hub: boolean}}, online: number, lag: [number, "null"], cache_used_bytes: number, cache_limit_bytes: number, from_primary_bytes: number, from_peers_bytes: number, to_peers_bytes: number}}, links: {each: {places: array, connections: number, rtt_ms: [number, "null"]}}}
  ExistingName: {name: string, title: string}
  Overview: {version: string, fleet: string, changes: number, started_at: string, nodes: [{each: {name: string, status: [=pending, =online, =offline, =revoked, =key], url: [string, "null"], version: [string, "null"], lag: [number, "null"], last_heartbeat: [string, "null"], cache_used_bytes: [number, "null"], cache_limit_bytes: [number, "null"], id?: string}}, "null"], repositories: {each: {key: string, format: string, repo_type: [=local, =remote, =virtual], is_public: boolean, description: string, url: string, used_bytes: [number, "null"], quota_bytes: [number, "null"], snippet: string}}, more_repositories: number}
  PluginPreview: {name: string, version: string, description: string, kinds: {each: [=validator, =integration, =page]}, wants: {each: string}, sha256: string, origin: [string, "null"], settings: {each: {name: string, type: [=text, =number, =boolean, =list, =url, =secret], about: string, is_required: boolean, is_set: boolean, value: unknown}}, installed_version: [string, "null"], new_wants: {each: string}}
  Plugin: {name: string, version: string, description: string, kinds: {each: [=validator, =integration, =page]}, wants: {each: string}, sha256: string, origin: [string, "null"], settings: {each: {name: string, type: [=text, =number, =boolean, =list, =url, =secret], about: string, is_required: boolean, is_set: boolean, value: unknown}}, is_enabled: boolean, repositories: {each: string}, deadline_ms: number, when_broken: [=refuse, =hold, =pass], only_reports: boolean, installed_at: string, failing_since: [string, "null"], failure: [string, "null"]}
  PopularPackage: {repository: string, format: string, package: string, title: string, description: [string, "null"], downloads: number}
  Project: {key: string, name: string, description: string, members: {each: Membership}, quota_bytes: [number, "null"], used_bytes: [number, "null"], repositories: {each: string}, created_at: string}
  Membership: {user: [string, "null"], group: [string, "null"], role: string}
  RetentionPolicy: {keep_tags?: {each: string}, keep_packages?: {each: string}, rules?: {each: RetentionRule}}
  RetentionRule: {name: string, packages?: string, versions?: string, untagged?: boolean, keep_newest?: integer, keep_days?: integer, keep_downloaded_days?: integer}
  User: {username: string, email: string, is_admin: boolean, is_disabled: boolean, groups: {each: string}, project?: string, created_at: string}
  Promotion: {stage: string, conditions: {each: {kind: [=signed, =provenance, =advisories, =validator, =approvals], state: [=met, =unmet, =unknown], sentence: string, details: {each: string}, outcome?: [=found, =clean, =unknown], gaps?: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, examined?: [string, "null"], unrated?: number, accepted?: boolean}}, problems: {each: string}, release: string, outcome: [=promoted, =already_there, =possible, =refused], changes: {each: {repository: string, added: number, removed: number, tags_moved: number}}}
  GuardList: {items: {each: Guard}}
  Guard: {guard: [=malware, =vulnerabilities, =minimum_age, =emergency_stop, =blocks, =reserved_names, =inventory, =quarantine, =signatures, =plugins, =imports, =stages], title: string, state: [=on, =reports, =off], summary: string, repositories: {each: string}, stopped: {each: {repository: string, what: string, at: string}}, gaps: {each: {reason: string, page: string}}, page: string}
  Inbox: {items: {each: InboxItem}}
  InboxItem: {kind: [=malware, =emergency_stop, =quarantine, =approval], text: string, since: [string, "null"], page: string}
  ProtectionStart: {done: {each: string}}
  UnreadVersions: {items: {each: {package: string, version: string, gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}}}, has_more: boolean}
  RecentPublish: {repository: string, format: string, package: string, title: string, version: string, published_at: string, published_by: [string, "null"], review?: [=held, =rejected]}
  RecoveryKey: {signing: string, sealing: string, created_at: string, sealed: integer, sealed_at: [string, "null"]}
  Release: {name: string, stages: {each: string}, formats: {each: string}, version_count: number, bytes: number, created_at: string, created_by: string, versions: {each: {format: string, repository: [string, "null"], package: string, version: string, tags: {each: string}, bytes: number, files: {each: {path: string, size: number, sha256: string}}, outcome: [=found, =clean, =unknown], gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, examined: [string, "null"], findings: {each: {advisory: [string, "null"], severity: string, affected: string}}, finding_count: number}}, next: {each: {stage: string, conditions: {each: {kind: [=signed, =provenance, =advisories, =validator, =approvals], state: [=met, =unmet, =unknown], sentence: string, details: {each: string}, outcome?: [=found, =clean, =unknown], gaps?: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, examined?: [string, "null"], unrated?: number, accepted?: boolean}}, problems: {each: string}, may_promote: boolean, may_approve: boolean, may_accept_gaps: boolean}}, may_roll_back: {each: string}, history: {each: {action: [=created, =approved, =promoted, =rolled_back], stage: string, by: string, at: string, accepted: [{gaps: number, reason: string}, "null"]}}}
  Block: {name?: string, versions?: string, digest?: string, licence?: string, reason: string}
  Repository: {key: string, name: string, format: string, repo_type: [=local, =remote, =virtual], snapshot_of?: string, is_public: boolean, is_held?: "false", project?: string, allow_redeploy: boolean, immutable_tags?: {each: string}, quota_bytes: [number, "null"], used_bytes: [number, "null"], upstream_url: [string, "null"], upstream_mirrors?: {each: string}, metadata_ttl_seconds?: [number, "null"], max_staleness_seconds?: [number, "null"], settings?: {any key?: [string, number]}, former_names?: {each: string}, hosts?: {each: string}, mirror_of?: {each: string}, minimum_age_days?: [integer, "null"], minimum_age_exceptions?: {each: string}, blocked?: {each: Block}, reserved_names?: {each: string}, merged_names?: {each: string}, quarantine_new_versions?: boolean, cooldown_days?: [integer, "null"], cooldown_exceptions?: {each: string}, hold_new_versions?: boolean, as_read?: {any key?: unknown}, description: string, members: {each: string}, merge_remote_members?: boolean, publish_to?: [string, "null"], url: string, created_at: string}
  WhoMay: {username: string, partly: boolean, reason: string, sources: {each: AccessSource}}
  AccessSource: {effect: [=allow, =deny], actions: {each: [=read, =write, =delete, =admin, =audit]}, path: string, is_exact: boolean, holder?: [=administrator, =everybody, =user, =group, =token], grant: [string, "null"], project: [string, "null"], role: [string, "null"], group: [string, "null"], reason: string}
  Artifact: {repository: string, path: string, size: number, digest: string, checksums: {sha256: string, sha1?: string, sha512?: string, md5?: string}, package: string, version: string, published_at: string, upstream_date?: [string, "null"], download_url: string}
  ArtifactDetail: {repository: string, path: string, size: number, digest: string, checksums: {sha256: string, sha1?: string, sha512?: string, md5?: string}, package: string, version: string, published_at: string, upstream_date?: [string, "null"], download_url: string, properties: {any key?: string}, download_count: [number, "null"]}
  Comparison: {repository: string, package: string, from: string, to: string, unchanged: number, is_complete: boolean, items: {each: ChangedFile}, next: [string, "null"]}
  ChangedFile: {name: string, change: [=added, =removed, =changed, =unknown], from: [{path: string, entry: string, size: [number, "null"]}, "null"], to: [{path: string, entry: string, size: [number, "null"]}, "null"]}
  Contents: {path: string, entry: string, kind: [=folder, =text, =binary], size: [number, "null"], items: {each: ArchiveEntry}, next: [string, "null"], text: [string, "null"], is_complete: boolean}
  ArchiveEntry: {name: string, path: string, kind: [=folder, =file, =link], size: [number, "null"], modified_at: [string, "null"]}
  Copies: {primary: boolean, nodes: {each: {name: string, site: [string, "null"]}}, silent: number}
  Explanation: {repository: string, package: string, version: [string, "null"], found: boolean, allowed: boolean, rule: [=access, =reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable, "null"], reason: string, served_by: [string, "null"], newest_refused: [{rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable], reason: string, until: [string, "null"], version: string}, "null"], members: {each: ExplanationOfMember}, settings_changed_at: [string, "null"], settings_changed_by: [string, "null"]}
  ExplanationOfMember: {key: string, repo_type: [=local, =remote], state: [=known, =unknown, =not_asked, =unavailable], allowed: boolean, rule: [=access, =reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable, "null"], reason: string, until: [string, "null"], versions: [number, "null"], age_seconds: [number, "null"], stale: boolean, files: [number, "null"], files_held: [number, "null"]}
  FolderEntry: {name: string, path: string, is_folder: boolean, size: [number, "null"], published_at: [string, "null"], package: [string, "null"], version: [string, "null"]}
  Guide: {token_placeholder: string, clients: {each: {client: string, steps: {each: {title: string, code: string, file: [string, "null"]}}}}, has_setup?: boolean, part_of: {each: string}, upload: [{endings: {each: string}, fields: {each: {name: string, label: string, hint: string}}}, "null"]}
  HeldVersion: {package: string, version: string, label: string, state: [=held, =rejected], reasons: {each: {validator: [string, "null"], reason: string}}, since: string, by: string, tags: {each: string}, files: {each: {path: string, size: number, sha256: string, is_new: boolean}}, bytes?: number, fingerprint: string}
  DecidedVersions: {decided: {each: {package: string, version: string, label: string}}, failed: {each: {package: string, version: string, reason: string}}}
  Member: {member_key: string, priority: number}
  Package: {repository: string, format: string, package: string, version: string, versions: number, refused_versions: number, tags: {any key?: string}, created_at: [string, "null"], modified_at: [string, "null"]}
  PackageHistoryEntry: {action: [=published, =files_added, =files_removed, =tagged, =untagged, =deprecated, =undeprecated, =withdrawn, =reinstated, =blocked, =unblocked, =held, =released, =rejected, =removed, =restored], at: string, by: [string, "null"], repository: string, versions: {each: {version: string, id: string, is_listed: boolean}}, tag: [string, "null"], reason: [string, "null"]}
  BriefAssessment: {outcome: [=found, =clean, =unknown], gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, examined: [string, "null"], gap_count: integer, block_count: integer, severities: {each: {severity: [=unknown, =low, =moderate, =high, =critical, =malware], count: integer}}, excepted: {each: {severity: [=unknown, =low, =moderate, =high, =critical, =malware], count: integer}}}
  ListedPackage: {package: string, title: string, version: string, versions: number, description: string, tags?: {each: string}, modified_at: [string, "null"], bytes: [number, "null"], downloads: [number, "null"], refusal: [{rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable], reason: string, until: [string, "null"]}, "null"]}
  LockProofs: {checkpoint: string, entries: {each: {number: integer, salt: string, body: string, siblings: string}}, items: {each: {package: string, version: string, files: {each: {name: string, path?: string, sums?: {each: string}, state: [=recorded, =missing, =differs], reason?: string, entries?: {file: integer, repository: integer}}}, reason?: string}}}
  LockedState: {package: string, version: string, files: {each: {name: string, state: [=held, =fetched, =missing, =differs], size?: number, reason?: string}}, reason?: string}
  RemovedVersion: {package: string, version: string, label: string, path: string, removed_at: string, restorable_until: string}
  RetentionVictim: {package: string, version: string, tags: {each: string}, published_at: string, rule: string, bytes: number, path: string}
  RetentionRemoval: {id: string, job: string, package: string, version: string, rule: string, bytes: number, path: string, removed_at: string}
  RuleList: {items: {each: Rule}}
  Rule: {id: [string, "null"], kind: [=freeze, =block, =advisories, =minimum_age, =minimum_age_exception, =reserved_name, =quarantine, =signatures, =plugin], sentence: string, only_reports: boolean, origin: {kind: [=registry, =project, =repository, =member, =source], key: [string, "null"]}, repositories: {each: string}, gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, format?: string, block?: {name?: string, versions?: string, digest?: string, licence?: string, reason: string}, name?: string, days?: number, exceptions?: {each: string}, block_from?: [=low, =moderate, =high, =critical, =malware]}
  SignaturePolicy: {mode?: [=enforce, =report], needs_provenance?: boolean, signers: {each: TrustedSigner}, exempt?: {each: string}}
  TrustedSigner: {issuer?: string, source?: string, builder?: string, key?: string, subject?: string, packages?: string, key_names?: {each: string}}
  SignatureVerdict: {package: string, version: string, state: [=verified, =missing, =failed, =unchecked], sentence: string, checked_at: [string, "null"], files: {each: {path: string, sha256: string, state: [=verified, =missing, =failed, =unchecked], sentence: string, scheme: [string, "null"], signer: [string, "null"], issuer: [string, "null"], source: [string, "null"], commit: [string, "null"], builder: [string, "null"], is_provenance: boolean, logged_at: [string, "null"]}}}
  Snapshot: {key: string, description: string, created_at: string, url: string, time: string, has_upstream: boolean}
  Statistics: {total: number, last_download_at: [string, "null"], days: {each: {day: string, count: number}}, top: {each: {path: string, count: number}}}
  PublishedFile: {published: {each: {package: string, version: string}}, quarantine_reason?: string, held?: string, companions: [{prefix: string, fields: {any key?: string}}, "null"]}
  Upload: {id: string, offset: number, size: number}
  PackageUsage: {package: string, files: number, bytes: number, own_bytes: number, last_download_at: [string, "null"]}
  VersionUsage: {version: string, tags: {each: string}, published_at: string, bytes: number, own_bytes: number}
  PackageVersionDetail: {version: string, id: string, tags: {each: string}, published_at: [string, "null"], first_seen_at?: string, bytes: [number, "null"], deprecated: [string, "null"], withdrawn: [string, "null"], platforms: {each: string}, path: [string, "null"], refusal: [{rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable], reason: string, until: [string, "null"]}, "null"], repository: string, format: string, package: string, published_by: [string, "null"], published_from: [string, "null"], properties: {any key?: string}, facts: VersionFacts, provenance: [{each: {path: string, signer: [string, "null"], repository: [string, "null"], commit: [string, "null"], checked: [=signature, =file, =nothing]}}, "null"], files: {each: {path: string, names?: {each: string}, size: [number, "null"], checksums: {sha256?: string, sha1?: string, sha512?: string, md5?: string}, held: boolean, download_url: string}}, parts: {each: {id: string, platforms: {each: string}, bytes: [number, "null"], layers: {each: {digest: string, size: number, media_type: string}}}}, installs: {each: {client: string, text: string}}, installs_from: string}
  VersionFacts: {name: [string, "null"], description: [string, "null"], licence: [string, "null"], keywords: {each: string}, authors: {each: string}, links: {homepage: [string, "null"], source: [string, "null"], issues: [string, "null"], documentation: [string, "null"]}, dependencies: {each: {name: string, range: string, kind: [=runtime, =development, =build, =optional, =peer]}}, deprecated: [string, "null"], withdrawn: [string, "null"], warning?: string, platforms: {each: string}, layers: {each: {digest: string, size: number, media_type: string}}, readme: [string, "null"]}
  VersionAdvisory: {id: string, aliases: {each: string}, summary: string, severity: [=unknown, =low, =moderate, =high, =critical, =malware], cvss: [{vector: string, score: number}, "null"], url: [string, "null"], published_at: [string, "null"], modified_at: string, state: [=blocked, =excepted, =affected, =undecided], excepted_until: [string, "null"], fixed_in: {each: string}}
  Assessment: {outcome: [=found, =clean, =unknown], gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, examined: [string, "null"], gap_count: integer, block_count: integer, severities: {each: {severity: [=unknown, =low, =moderate, =high, =critical, =malware], count: integer}}, excepted: {each: {severity: [=unknown, =low, =moderate, =high, =critical, =malware], count: integer}}, repository: string, package: string, version: string, blocks: {each: {format: string, package: string, version: string, relation: [=itself, =contains, =pins, =needs], through: [string, "null"], path: [string, "null"], platforms: {each: string}, reason: [string, "null"]}}, findings: {each: {id: string, summary: string, severity: [=unknown, =low, =moderate, =high, =critical, =malware], format: string, package: string, version: string, relation: [=itself, =contains, =pins, =needs], through: [string, "null"], path: [string, "null"], platforms: {each: string}, fixed_in: {each: string}, excepted_until: [string, "null"]}}}
  VersionReleases: {stage: [string, "null"], releases: {each: ReleaseSummary}}
  ReleaseSummary: {name: string, stages: {each: string}, formats: {each: string}, version_count: number, bytes: number, created_at: string, created_by: string}
  WithheldVersion: {package: string, version: string, rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable], reason: string, until: [string, "null"], published_at: [string, "null"], exception: [string, "null"]}
  Role: {name: string, description: string, actions: {each: [=read, =write, =delete, =admin, =audit]}, is_built_in: boolean}
  RuleReport: {rule: Rule, outcome: [=found, =clean, =unknown], examined: string, gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, total: number, items: {each: {repository: string, package: string, version: string, reason: string, downloads: number, last_at: string}}, unknown_licences: {each: {repository: string, package: string, version: string, reason: string, downloads: number, last_at: string}}, limits: {each: string}}
  Safeguards: {minimum_age_days: integer, exceptions: {each: string}, undated: [=wait, =allow], nothing_newer_than: [string, "null"], downloader_days: integer}
  Dependent: {repository: string, format: string, package: string, version: string, range: string}
  FoundPackage: {repository: string, format: string, package: string, title: string, version: string, description: [string, "null"], licence: [string, "null"], published_at: [string, "null"], matched: [=name, =keyword, =description, =licence, =dependency, =property, =file, =checksum], path: [string, "null"], refusal: [{rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable], reason: string, until: [string, "null"]}, "null"], held: boolean, assessed?: {version: string, assessment: BriefAssessment}, is_staged?: boolean}
  SearchCounts: {total: number, is_exact: boolean, format: {each: {value: string, count: number}}, repository: {each: {value: string, count: number}}, licence: {each: {value: string, count: number}}}
  Stage: {name: string, after: [string, "null"], repositories: {each: {key: string, format: string}}, sealed: boolean, signed: boolean, provenance: boolean, advisories_from: [=low, =moderate, =high, =critical, =malware, "null"], refuse_unrated: boolean, tolerated_gaps: {each: [=no_source, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence]}, validators: {each: string}, approvals: integer, approvers: [string, "null"], gaps: {each: string}, release: [string, "null"], created_at: string}
  Rollback: {release: string, stage: string, outcome: [=rolled_back, =possible], changes: {each: {repository: string, added: number, removed: number, tags_moved: number}}, remarks: {each: string}}
  Subscription: {id: string, owner: string, repository: string, package: [string, "null"], events: {each: string}, to: string, group: [string, "null"], host: [string, "null"], daily_at: [number, "null"], created_at: string, may_end: boolean, has_left: [boolean, "null"], problem: [string, "null"], needs_attention: boolean}
  HourOfTraffic: {hour: string, part: [=primary, =node], source: [=cache, =peer, =primary, =upstream], files: number, bytes: number}
  TrustRoot: {sha256: string, pinned_at: string, pinned_by: string, certificate_authorities: {each: string}, transparency_logs: {each: string}, certificate_logs: {each: string}, timestamp_authorities: {each: string}}
  TrustRule: {issuer: string, audiences?: {each: string}, claims: {any key?: [string, {each: string}]}, account: string, scopes: {each: string}, lifetime_minutes: integer, allow_pull_requests: boolean, reusable: boolean, max_age_minutes: integer, jwks_uri?: string, jwks?: {keys: {each: unknown}}, allow_http: boolean, key: string}
  Upstream: {repository: string, format: string, has_credentials: boolean, other_credentials?: {each: {name: string, url: string}}, minimum_age_days: number, cooldown_days?: number, blocked: number, hosts: {each: {url: string, state: [=not_asked, =answers, =throttled, =fails, =paused], answered_at: [string, "null"], problem: [{at: string, sentence: string}, "null"], failures: number, paused_until: [string, "null"], quota_used_until: [string, "null"], requests_running: number, requests_waiting: number, requests_per_second: [number, "null"]}}}
  RepositoryUsage: {repository: string, files: number, bytes: number, stored_bytes: number, own_bytes: number, grown_bytes: [number, "null"], quota_bytes: [number, "null"], last_download_at: [string, "null"]}
  WhatOneMay: {repository: string, actions: {each: [=read, =write, =delete, =admin, =audit]}, partly: {each: [=read, =write, =delete, =admin, =audit]}, sources: {each: AccessSource}}
  Passkey: {id: string, name: string, created_at: string, last_used_at: [string, "null"]}
  Webhook: {name: string, url: string, events: {each: string}, versions_only: boolean, repository: [string, "null"], project: [string, "null"], is_enabled: boolean, may_block: boolean, format: string, header_name: [string, "null"], old_secret_until: [string, "null"], created_at: string, failing_since: [string, "null"], pause_reason: [string, "null"]}
  WebhookWithSecret: {name: string, url: string, events: {each: string}, versions_only: boolean, repository: [string, "null"], project: [string, "null"], is_enabled: boolean, may_block: boolean, format: string, header_name: [string, "null"], old_secret_until: [string, "null"], created_at: string, failing_since: [string, "null"], pause_reason: [string, "null"], secret: string}
  WebhookDelivery: {id: string, event_id: string, event_type: string, subject: string, state: [=waiting, =delivered, =failed], created_at: string, next_attempt_at: [string, "null"], attempts: number, sent_at: [string, "null"], duration_ms: [number, "null"], status: [number, "null"], error: [string, "null"]}
  WebhookDeliveryWithEvent: {id: string, event_id: string, event_type: string, subject: string, state: [=waiting, =delivered, =failed], created_at: string, next_attempt_at: [string, "null"], attempts: number, sent_at: [string, "null"], duration_ms: [number, "null"], status: [number, "null"], error: [string, "null"], event: string, reply: [string, "null"]}
  WhoUses: {outcome: [=found, =clean, =unknown], gaps: {each: {kind: [=no_source, =unrated, =uncertain, =unread, =chain_ends, =cannot_match, =no_licence], reason: string}}, examined: [string, "null"], advisories: {each: {id: string, summary: string, severity: string}}, formats: {each: string}, held: {each: {repository: string, format: string, package: string, version: string, is_certain: boolean, tags: {each: string}, refusal: [{rule: [=reserved, =blocked, =cooldown, =withdrawn, =held, =rejected, =malware, =vulnerable], reason: string, until: [string, "null"]}, "null"], downloads: number, downloaded_since: [string, "null"], downloaded_at: [string, "null"], nodes: [{each: string}, "null"]}}, silent_nodes: integer, images: {each: {repository: string, format: string, package: string, version: string, contains: {format: string, package: string, version: string}, path: string, is_certain: boolean, tags: {each: string}, platform: [string, "null"]}}, containing_packages: {each: {repository: string, format: string, package: string, version: string, contains: {format: string, package: string, version: string}, path: string, is_certain: boolean}}, unread_images: integer, unread_packages: integer, dependents: {each: {repository: string, format: string, package: string, version: string, needs: string, range: string, kind: string, is_certain: boolean}}, indirect_dependents: {each: {repository: string, format: string, package: string, version: string, needs: string, range: string, kind: string, is_certain: boolean, through: {each: {package: string, version: string}}}}, builds: {each: {id: string, system: [string, "null"], name: [string, "null"], number: [string, "null"], url: [string, "null"], source: [string, "null"], commit: [string, "null"], ref: [string, "null"], verified: {each: [=system, =name, =number, =url, =source, =commit, =ref]}, issuer: [string, "null"], owner: string, started_at: string, ended_at: [string, "null"], exit_code: [integer, "null"], outputs: {each: {repository: string, format: string, package: string, version: string}}, output_versions: integer, inputs: {each: {repository: string, format: string, package: string, version: string, is_certain: boolean}}, took?: {each: {repository: string, format: string, package: string, version: string, is_certain: boolean}}}}, lock_files: {each: {id: string, name: string, repository: string, owner: string, project: [string, "null"], saved_at: string, names: {format: string, package: string, version: string}, is_certain: boolean}}, projects: {each: string}, downloaders: [{each: {user: [string, "null"], address: string, package: string, version: string, count: number, downloaded_at: string}}, "null"], blocked_in: {each: string}, partly_blocked_in: {each: string}, name_blocked_in: {each: string}, blocked_earlier: {each: string}, can_unblock: boolean, block_reach?: {repositories: {each: string}, every_version_of: {each: string}}, has_more: boolean, is_complete: boolean}
exportedValues:
  ArReader: ArReader
  watchTar: {(0): {AsyncIterable: Uint8Array}, (1): [=bz2, =gz, =xz, =zst], (2): TarVisitor, (3): TgzLimits, returns: {AsyncGenerator: Uint8Array}}
  watchTgz: {(0): {AsyncIterable: Uint8Array}, (1): TarVisitor, (2)?: TgzLimits, returns: {AsyncGenerator: Uint8Array}}
  readTarFiles: {(0): Bytes, (1): TgzLimits, (2)?: AbortSignal, (3)?: {(0): string, (1): string, (2): boolean, returns: void}, returns: {AsyncGenerator: StreamedFile}}
  unpackXz: {(0): Uint8Array, (1): number, returns: {AsyncGenerator: Uint8Array}}
  readDirectory: {(0): Bytes, (1): ZipLimits, (2)?: AbortSignal, returns: {Promise: {each: ZipEntry}}}
  readEntries: {(0): Bytes, (1): {each: ZipEntry}, (2): ZipVisitor, (3)?: AbortSignal, returns: {Promise: void}}
  readEntry: {(0): Bytes, (1): ZipEntry, (2): number, (3)?: AbortSignal, returns: {Promise: Buffer}}
  unpackZstd: {(0): Uint8Array, (1): number, returns: {Promise: Uint8Array}}
  preferred: {(0): [undefined, string], (1): {each: generic}, returns: [undefined, generic]}
  readBody: {(0): Asked, (1): number, returns: {Promise: Buffer}}
  readJson: {(0): Asked, (1): number, returns: {Promise: unknown}}
  factsOf: {(0): {name?: string, description?: string, licence?: string, keywords?: {each: string}, authors?: {each: string}, links?: VersionLinks, dependencies?: {each: VersionDependency}, deprecated?: string, withdrawn?: string, warning?: string, platforms?: {each: string}, layers?: {each: Layer}, readme?: string, labels?: {each: string}}, returns: VersionFacts}
  fieldsIn: {(0): string, returns: JsonObject}
  linksOf: {(0): {homepage?: unknown, source?: unknown, issues?: unknown, documentation?: unknown}, returns: [undefined, VersionLinks]}
  objectsIn: {(0): unknown, returns: {each: JsonObject}}
  personOf: {(0): unknown, returns: [undefined, string]}
  textOr: {(0): unknown, (1)?: number, returns: [undefined, string]}
  textsIn: {(0): unknown, returns: {each: string}}
  readForm: {(0): {headers: {Map: string, value: string}, body: {AsyncIterable: Uint8Array}}, (1): [string, {each: string}], (2): {(0): FormPart, (1): FormFields, returns: {Promise: void}}, (3): FormLimits, returns: {Promise: FormFields}}
  single: {(0): FormFields, (1): string, returns: [undefined, string]}
  sendForm: {(0): [=DELETE, =POST, =PUT], (1): string, (2): BareFile, (3): FormUpload, returns: ClientRequest}
  escapeHtml: {(0): string, returns: string}
  htmlTags: {(0): string, (1): {Set: string}, returns: {Generator: HtmlTag}}
  isObject: {(0): unknown, returns: boolean}
  parseJson: {(0): [string, Uint8Array], (1)?: string, (2)?: number, returns: unknown}
  linkFrom: {(0): URL, (1): unknown, returns: [undefined, URL]}
  compareSemver: {(0): string, (1): string, returns: [undefined, number]}
  isoTime: {(0): unknown, returns: [undefined, string]}
  parseToml: {(0): string, (1): string, returns: TomlTable}
  tableAt: {(0): TomlTable, (1): string, returns: TomlTable}
  tablesAt: {(0): TomlTable, (1): string, returns: {each: TomlTable}}
  textAt: {(0): TomlTable, (1): string, returns: [undefined, string]}
  child: {(0): [undefined, XmlNode], (1): string, returns: [undefined, XmlNode]}
  childText: {(0): [undefined, XmlNode], (1): string, returns: [undefined, string]}
  escapeXml: {(0): string, returns: string}
  parseXml: {(0): Uint8Array, (1): XmlLimits, (2)?: string, returns: XmlNode}
  isYamlObject: {(0): [undefined, "null", string, {each: YamlValue}, YamlObject], returns: boolean}
  parseYaml: {(0): [string, Uint8Array], (1): string, returns: YamlValue}
  RegistryError: RegistryError
  sendWhole: {(0): [=DELETE, =POST, =PUT], (1): string, (2): BareFile, returns: ClientRequest}
  ANY_PACKAGE: InstalledPackage
  exactly: {(0): InstalledPackage, (1): string, returns: string}
  fileAddress: {(0): string, (1): InstalledPackage, returns: string}
  linesOf: {(0): string, (1)?: {each: string}, returns: ClientLines}
  shell: {(0)?: {each: string}, returns: ClientLines}
  TOKEN: =YOUR-TOKEN
  withCredentials: {(0): string, (1): string, returns: string}
  ask: {(0): generic, (1): {(0): RouteCall, returns: {Promise: Reply}}, (2)?: RouteOptions, returns: FormatRoute}
  read: {(0): generic, (1): {(0): RouteCall4, returns: {Promise: Reply}}, (2)?: RouteOptions, returns: FormatRoute}
  write: {(0): [=DELETE, =GET, =PATCH, =POST, =PUT], (1): generic, (2): {(0): RouteCall5, returns: {Promise: Reply}}, (3)?: RouteOptions, returns: FormatRoute}
  empty: {(0)?: number, (1)?: {any key?: string}, returns: Reply}
  json: {(0): unknown, (1)?: number, (2)?: {any key?: string}, returns: Reply}
  text: {(0): string, (1)?: number, (2)?: {any key?: string}, returns: Reply}
  changePackage: {(0): {repository: Repository, principal: Principal, target: {returns: PublishTarget}}, (1): string, (2): {(0): PackageReading, returns: {Promise: [undefined, PackageChange]}}, (3)?: {each: string}, returns: {Promise: [undefined, Position]}}
  Budget: Budget
  pace: Pace
  rootRoute: {(0): [=GET, =POST, =PUT], (1): string, (2): {(0): RootCall, returns: {Promise: Reply}}, returns: RootRoute}
exportedTypes:
  ArMember: ArMember
  ArVisitor: ArVisitor
  InflateLimits: InflateLimits
  TgzLimits: TgzLimits
  TarFile: TarFile
  TarLimits: TarLimits
  TarVisitor: TarVisitor
  StreamedFile: StreamedFile
  ZipEntry: ZipEntry
  ZipLimits: ZipLimits
  ZipVisitor: ZipVisitor
  FormFields: FormFields
  FormLimits: FormLimits
  JsonObject: JsonObject
  TomlTable: TomlTable
  TomlValue: TomlValue
  XmlLimits: XmlLimits
  XmlNode: XmlNode
  YamlObject: YamlObject
  YamlValue: YamlValue
  Bytes: Bytes
  ErrorDetails: ErrorDetails
  ErrorKind: ErrorKind
  BareFile: BareFile
  BareFileSupport: BareFileSupport
  ClientRequest: ClientRequest
  ClientEnvironment: ClientEnvironment
  ClientTarget: ClientTarget
  ClientGuide: ClientGuide
  GuideTarget: GuideTarget
  VersionDependency: VersionDependency
  VersionDependencyKind: VersionDependencyKind
  VersionFacts: VersionFacts
  Grammar: Grammar
  IndexFile: IndexFile
  IndexSetParts: IndexSetParts
  IndexSetSupport: IndexSetSupport
  ListEntry: ListEntry
  StoredList: StoredList
  UpstreamIndexSupport: UpstreamIndexSupport
  ProvenanceSupport: ProvenanceSupport
  FormatRoute: FormatRoute
  RenderedIndex: RenderedIndex
  RouteCall: RouteCall3
  UpstreamListing: UpstreamListing
  UpstreamProtocol: UpstreamProtocol
  Format: Format
  FormatSetting: FormatSetting
  Reply: Reply
  HttpRequest: HttpRequest
  LockSupport: LockSupport
  Principal: Principal
  Step: Step
  Digest: Digest
  RecordedFile: RecordedFile
  HeldFile: RecordedFile
  StoredBlob: StoredBlob
  FileRecord: FileRecord
  Manifest: Manifest
  Package: Package
  VersionRecord: VersionRecord
  RepositoryRecord: RepositoryRecord
  PublishTarget: PublishTarget
  Repository: Repository
  RootRoute: RootRoute
types:
  ArMember: {name: string, size: number}
  ArReader: {(0): ArVisitor, returns: ArReader2}
  ArVisitor: {member: {(0): ArMember, returns: boolean}, content: {(0): ArMember, (1): Buffer, returns: void}}
  ArReader2: {write: {(0): Uint8Array, returns: void}, end: {returns: void}}
  InflateLimits: {bytes: number, ratio: number, ratioFrom: number}
  TgzLimits: {inflate: InflateLimits, tar: TarLimits}
  TarLimits: {entries: number, name: number, links?: [=anywhere, =inside], isOnlyRead?: boolean}
  TarVisitor: {file: {(0): TarFile, returns: [undefined, number]}, content: {(0): TarFile, (1): Buffer, returns: void}, part?: {(0): TarFile, (1): Uint8Array, returns: void}, link?: {(0): string, (1): string, (2): boolean, returns: void}}
  TarFile: {path: string, size: number, modified: number, isExecutable: boolean}
  Bytes: {size: number, source: [=cache, =peer, =primary, =upstream], whole?: Uint8Array, part?: {(0): number, (1): number, (2)?: Uint8Array, returns: [undefined, Uint8Array]}, link?: {(0): {any key?: string}, returns: {Promise: string}}, read: {(0)?: {start: number, end: number}, (1)?: AbortSignal, returns: {AsyncIterable: Uint8Array}}}
  StreamedFile: {content: {AsyncIterable: Uint8Array}, path: string, size: number, modified: number, isExecutable: boolean}
  ZipLimits: {directory: number, entries: number, name: number, bytes: number, ratio: number, ratioFrom: number, irregular?: boolean, repeated?: boolean}
  ZipEntry: {name: string, isFolder: boolean, isIrregular: boolean, isDeflated: boolean, crc: number, compressed: number, size: number, offset: number, limit: number}
  ZipVisitor: {begin: {(0): ZipEntry, returns: void}, content: {(0): Uint8Array, returns: void}, end: {(0): ZipEntry, returns: void}}
  Asked: {headers: {Map: string, value: string}, body: {AsyncIterable: Uint8Array}, signal: AbortSignal}
  VersionLinks: {homepage?: string, source?: string, issues?: string, documentation?: string}
  VersionDependency: {name: string, range: string, kind: VersionDependencyKind}
  VersionDependencyKind: [=build, =development, =optional, =peer, =runtime]
  Layer: {digest: string, size: number, mediaType: string}
  VersionFacts: {name?: string, description?: string, licence?: string, keywords?: {each: string}, authors?: {each: string}, links?: VersionLinks, dependencies?: {each: VersionDependency}, deprecated?: string, withdrawn?: string, warning?: string, platforms?: {each: string}, layers?: {each: Layer}, readme?: string, labels?: {each: string}}
  JsonObject: {any key?: unknown}
  FormFields: {Map: string, value: {each: string}}
  FormLimits: {parts: number, fields: number, header: number}
  FormPart: {body: {AsyncIterable: Uint8Array}, name: string, filename: [undefined, string]}
  BareFile: {name: string, bytes: Bytes, sha256: string, repository: Repository, base: string, signal: AbortSignal, field: {(0): string, returns: [undefined, string]}}
  Repository: {key: string, record: RepositoryRecord, stamp: {(0): string, (1)?: string, returns: [string, {Promise: string}]}, package: {(0): string, returns: {Promise: [undefined, Package]}}, packages: {(0): PageRequest, returns: {Promise: {each: Package}}}, outline: {(0): string, returns: {Promise: Outline}}, versions: {(0): string, returns: {AsyncIterable: VersionRecord}}, version: {(0): string, (1): string, returns: {Promise: [undefined, VersionRecord]}}, tags: {(0): string, returns: {Promise: {any key?: string}}}, tag: {(0): string, (1): string, returns: {Promise: [undefined, string]}}, file: {(0): string, returns: {Promise: [undefined, FileRecord]}}, fileOrArrival?: {(0): string, returns: {Promise: [undefined, Arrival, FileRecord]}}, freshness?: {(0): string, (1)?: string, returns: [undefined, UpstreamFreshness]}, unlessAway?: {(0): {Promise: generic}, returns: {Promise: [unique symbol, generic]}}, isSilent?: {(0): string, returns: {Promise: boolean}}, renew?: {(0): string, (1)?: string, returns: {Promise: OriginCheck}}, askDates?: {(0): string, (1)?: string, returns: [undefined, {Promise: void}]}, revalidating?: {returns: Repository}, judge?: {(0): JudgedVersion, (1)?: number, returns: [undefined, VersionRefusal]}, packageOf?: {(0): string, returns: [undefined, string]}, identify?: {(0): [Arrival, FileRecord], (1)?: string, returns: {Promise: [undefined, PackageIdentity]}}, licenceOf?: {(0): RecordedFile, (1): {(0): string, returns: boolean}, returns: {Promise: string}}, withLicence?: {(0): JudgedVersion, (1): RecordedFile, returns: {Promise: JudgedVersion}}, files: {(0): PageRequest, returns: {Promise: {each: FileRecord}}}, open: {(0): RecordedFile, returns: {Promise: Bytes}}, members?: {each: Repository}, restriction?: MemberRestriction, whole?: Repository, hasRemoteMember?: boolean, answering?: {(0): string, (1)?: {(0): Repository, returns: {Promise: boolean}}, returns: {Promise: {each: Repository}}}, merged?: {returns: Repository}, narrowed?: {(0): {(0): RepositoryRecord, returns: boolean}, returns: Repository}, ready?: {(0): RecordedFile, returns: [undefined, Bytes]}, fileStamp?: {(0): FileRecord, returns: [undefined, string]}, providerOf?: {(0): FileRecord, returns: [undefined, FileProvider]}, agreesWith?: {(0): FileProvider, returns: boolean}, readableMembers?: string, hasReadOnly?: {(0): string, returns: boolean}, revision?: number, isBeyondStamps?: boolean, held: {returns: Repository}, target: [undefined, PublishTarget]}
  RepositoryRecord: {scope: string, formerScopes?: {each: string}, key: string, name: string, format: string, type: RepositoryType, public: boolean, formerNames?: {each: string}, hosts?: {each: string}, mirrorOf?: {each: string}, project?: string, redeploy: boolean, immutableTags?: {each: string}, quota?: number, upstream?: string, mirrors?: {each: string}, upstreamKeys?: string, metadataTtlSeconds?: number, maxStalenessSeconds?: number, settings?: {any key?: [string, number]}, description: string, members: {each: string}, priorities?: {each: number}, mergesUpstreams?: "true", publishTo?: string, rules?: RepositoryRules, signatures?: SignaturePolicy, retention?: RetentionPolicy, snapshot?: RepositorySnapshot, createdAt: string}
  RepositoryType: [=local, =remote, =virtual]
  RepositoryRules: {cooldownDays: number, cooldownExceptions: {each: string}, blocked: {each: BlockRule}, reservedNames: {each: string}, mergedNames: {each: string}, holdsNew?: "true", inherited?: {each: string}}
  BlockRule: {name?: string, versions?: string, isUnderAnyName?: "true", digest?: Digest, licence?: string, reason: string}
  Digest: string
  SignaturePolicy: {mode: [=enforce, =report], needsProvenance: boolean, signers: {each: TrustedSigner}, exempt: {each: string}}
  TrustedSigner: {packages?: string, issuer?: string, source?: string, builder?: string, key?: string, subject?: string}
  RetentionPolicy: {keepTags: {each: string}, keepPackages: {each: string}, rules: {each: RetentionRule}}
  RetentionRule: {name: string, packages?: string, versions?: string, untagged?: boolean, newest: number, days?: number, unusedDays?: number}
  RepositorySnapshot: {source: {key: string, scope: string, isDeleted?: "true"}, partOf?: string, rows: PagedBlob, refusals: FrozenRefusals, maxStalenessSeconds?: number}
  PagedBlob: {indexAt: number, digest: Digest, size: number, root: string, hashes: Hashes}
  Hashes: {md5?: string, sha1?: string, sha512?: string}
  FrozenRefusals: {rules?: RepositoryRules, safeguards?: SafeguardsRecord, advised?: {each: {at 0: string, at 1: {each: string}}}}
  SafeguardsRecord: {id: =registry, minimumAgeDays: number, exceptions: {each: string}, undated?: [=allow, =wait], frozenAt?: string, downloaderDays: number}
  Package: {name: string, last: number, versions: number, created: string, modified: string, meta: string}
  PageRequest: {prefix?: string, after?: string, anyCase?: string, limit: number, withListed?: boolean}
  Outline: {stamp: string, names: {returns: {Iterable: string}}, claims: {(0): string, returns: boolean}, package: {(0): string, returns: [undefined, OutlinedPackage]}}
  OutlinedPackage: {stamp: string, offer?: {digest: string, newestMs: number}, versions: {returns: {Promise: {each: VersionRecord}}}}
  VersionRecord: {first: number, review?: VersionReview, formerTags?: {each: FormerTag}, package: string, version: string, files: {each: PackageFile}, meta: string, publishedAt: string, seenAt?: string, dateLookup?: [=found, =none, =skipped]}
  VersionReview: {state: [=follows, =held, =part, =rejected, =released], reasons: {each: ReviewReason}, since: string, by: string, arrived: {each: RecordedFile}, tags?: {each: string}, needs?: {each: string}, parts?: {each: VersionKey}, before?: Manifest, allowed?: {each: string}, importedBy?: string}
  ReviewReason: {validator?: string, reason: string, waits?: "true"}
  RecordedFile: {path: string, upstreamAt?: string, declaredAt?: string, digest: Digest, size: number, root: string, hashes: Hashes}
  VersionKey: {package: string, version: string}
  Manifest: {package: string, version: string, files: {each: PackageFile}, meta: string, publishedAt: string}
  PackageFile: [RecordedFile, UpstreamFile]
  UpstreamFile: {path: string, offered: "true", promised?: PromisedHashes, publishedAt?: string, isUnlisted?: "true"}
  PromisedHashes: {md5?: string, sha1?: string, sha512?: string, sha256?: string}
  FormerTag: {tag: string, until: number}
  FileRecord: {package: string, version: string, publishedAt: string, number?: number, digest: Digest, size: number, root: string, hashes: Hashes, path: string, upstreamAt?: string, declaredAt?: string}
  Arrival: {size: [undefined, number], upstreamAt: string, done: {Promise: FileRecord}, begun: {returns: {Promise: [undefined, FileRecord]}}, read: {(0)?: {start: number, end: number}, (1)?: AbortSignal, returns: {AsyncGenerator: Uint8Array}}}
  UpstreamFreshness: {stale: boolean, ageSeconds?: number, warning?: string}
  OriginCheck: {known: boolean, stale: boolean, ageSeconds?: number}
  JudgedVersion: {dateLookup?: [=found, =none, =skipped], isDescription?: boolean, datedFile?: string, undated?: [=allow, =wait], licenceInFile?: {returns: string}, files: {each: PackageFile}, meta: string, review?: VersionReview, package: string, version: string, publishedAt: string, seenAt?: string}
  VersionRefusal: {rule: [=access, =blocked, =cooldown, =held, =malware, =rejected, =reserved, =vulnerable, =withdrawn], reason: string, untilMs?: number, isFrozen?: "true"}
  PackageIdentity: {package: string, version: string, meta: string}
  MemberRestriction: {showsPackage: {(0): string, returns: [undefined, boolean]}, showsFile: {(0): string, returns: boolean}, shownVersion: {(0): VersionRecord, returns: [undefined, VersionRecord]}}
  FileProvider: {member: Repository, path: string, names: {each: string}}
  PublishTarget: {record: RepositoryRecord, lookUp: {(0): string, (1): string, (2): string, returns: {Promise: void}}, receive: {(0): {AsyncIterable: Uint8Array}, (1): {hashes?: {each: [=md5, =sha1, =sha512]}, limit: number, expected?: StoredBlob, signal?: AbortSignal, size?: number, onWriting?: {(0): ReadWritten, returns: void}, length?: number}, returns: {Promise: StoredBlob}}, receiveAgain: {(0): StoredBlob, (1): {AsyncIterable: Uint8Array}, (2): AbortSignal, returns: {Promise: void}}, hasLost: {(0): StoredBlob, returns: {Promise: boolean}}, knowing: {(0): StoredBlob, returns: PublishTarget}, telling: {(0): {(0): string, returns: void}, returns: PublishTarget}, checking: {(0): {(0): {each: Step}, returns: {Promise: void}}, returns: PublishTarget}, begin: {(0): string, returns: {Promise: Upload}}, resume: {(0): string, returns: {Promise: [undefined, Upload]}}, checkRoom: {(0): number, returns: {Promise: void}}, commit: {(0): {each: Step}, (1): Principal, (2)?: {package: string, last: number}, (3)?: {each: VersionKey}, returns: {Promise: Position}}, removed: {(0): string, returns: {Promise: [undefined, RemovedFile]}}, restorable: {(0): string, returns: {Promise: [undefined, RemovedFile]}}, sign: {(0): string, (1): SigningKeyType, returns: {Promise: SignatureWithKey}}, now: {returns: string}}
  StoredBlob: {digest: Digest, size: number, root: string, hashes: Hashes}
  ReadWritten: {(0): Uint8Array, (1): number, returns: {Promise: number}}
  Step: [FindingsStep, ReleaseContentsStep, {kind: =access, subject: =advisoryException, id: string, record: ["null", AdvisoryExceptionRecord]}, {kind: =access, subject: =advisoryPolicy, id: string, record: ["null", AdvisoryPolicyRecord]}, {kind: =access, subject: =advisorySource, id: string, record: ["null", AdvisorySourceRecord]}, {kind: =access, subject: =escrow, id: string, record: ["null", EscrowRecord]}, {kind: =access, subject: =grant, id: string, record: ["null", GrantRecord]}, {kind: =access, subject: =group, id: string, record: ["null", GroupRecord]}, {kind: =access, subject: =lease, id: string, record: ["null", LeaseRecord]}, {kind: =access, subject: =node, id: string, record: ["null", NodeRecord]}, {kind: =access, subject: =project, id: string, record: ["null", ProjectRecord]}, {kind: =access, subject: =recovery, id: string, record: ["null", RecoveryRecord]}, {kind: =access, subject: =release, id: string, record: ["null", ReleaseEntry]}, {kind: =access, subject: =role, id: string, record: ["null", RoleRecord]}, {kind: =access, subject: =rule, id: string, record: ["null", RuleRecord]}, {kind: =access, subject: =safeguards, id: string, record: ["null", SafeguardsRecord]}, {kind: =access, subject: =stage, id: string, record: ["null", StageRecord]}, {kind: =access, subject: =succession, id: string, record: ["null", SuccessionRecord]}, {kind: =access, subject: =token, id: string, record: ["null", TokenRecord]}, {kind: =access, subject: =trustRoot, id: string, record: ["null", TrustRootRecord]}, {kind: =access, subject: =user, id: string, record: ["null", UserRecord]}, {kind: =publish, manifest: Manifest, tags?: {each: string}, note?: ReviewNote}, {kind: =add, package: string, version: string, files: {each: PackageFile}, note?: ReviewNote}, {kind: =amend, package: string, version: ["null", string], meta: string}, {kind: =remove, package: string, version: string}, {kind: =withdraw, package: string, version: string, path: string, note?: ReviewNote, freed?: {each: RecordedFile}}, {kind: =restore, package: string, version: string}, {kind: =tag, package: string, tag: string, version: ["null", string]}, {kind: =hold, package: string, version: string, file: {path: string, upstreamAt?: string, declaredAt?: string, digest: Digest, size: number, root: string, hashes: Hashes, removedAt?: string}}, {kind: =listing, package: string, blob: StoredBlob}, {kind: =repository, key: string, record: ["null", RepositoryRecord]}]
  FindingsStep: {findings: {each: AffectedNote}, kind: =access, subject: =finding, id: =, record: "null"}
  AffectedNote: {package: string, version: string, advisories: {each: {id: string, severity: [=critical, =high, =low, =malware, =moderate, =unknown], summary: string}}, isBlocked: boolean, through?: string}
  ReleaseContentsStep: {contents: {each: ReleasedVersion}, kind: =access, subject: =releaseContents, id: =, record: "null"}
  ReleasedVersion: {format: string, shown: VersionKey, parts: {each: ReleasedRecord}, package: string, version: string, files: {each: {path: string, digest: Digest, size: number}}, tags: {each: string}}
  ReleasedRecord: {files: {each: {path: string, digest: Digest, size: number}}, tags: {each: string}, package: string, version: string}
  AdvisoryExceptionRecord: {id: string, advisories: {each: string}, package?: string, repository?: string, scope?: string, owner: string, reason: string, until: string, createdAt: string, createdBy: string}
  AdvisoryPolicyRecord: {id: =policy, blockFrom: [=critical, =high, =low, =malware, =moderate], ownNames: {each: string}, releases: {any key?: {each: string}}}
  AdvisorySourceRecord: {id: string, url?: string, list?: ImportedList, confirmed?: string, declared?: {any key?: [=all, =malware, =none, =vulnerabilities]}}
  ImportedList: {blob: StoredBlob, at: string, counts: AdvisoryCounts, hasArchive: boolean, archives?: {any key?: EcosystemArchive}, revision?: number}
  AdvisoryCounts: {advisories: number, malware: number, withdrawn: number, partial: number, named: {any key?: number}, exclusive: {any key?: number}}
  EcosystemArchive: {covers: [=all, =malware, =vulnerabilities], at: string, newest?: string, releases?: {each: string}}
  EscrowRecord: {id: string, sealed: string, at: string}
  GrantRecord: {id: string, subject: Subject, repository: string, path: string, exact?: "true", actions: {each: Action}, role?: string, effect?: =deny, denied?: {each: Action}}
  Subject: {kind: [=group, =token, =user], name: string}
  Action: [=admin, =audit, =delete, =read, =write]
  GroupRecord: {name: string, description: string, createdAt: string}
  LeaseRecord: {id: string, node: string, scope: string, prefixes: {each: string}, createdAt: string, until: string, promised: string, copies?: number, recovery?: {at: string, by: string}, voided?: {each: VoidedPrefix}, closed?: {at: string, by: string}}
  VoidedPrefix: {prefix: string, reason: string, at: string, by: string}
  NodeRecord: {id: string, name: string, peer: string, publicKey: string, ephemeral?: "true", repositories: {each: string}, witness?: boolean, revoked: boolean, createdAt: string}
  ProjectRecord: {key: string, name: string, description: string, members: {each: ProjectMember}, quota?: number, retention?: RetentionPolicy, createdAt: string}
  ProjectMember: {kind: [=group, =user], name: string, role: string}
  RecoveryRecord: {id: =key, signing: string, sealing: string, endorsement?: string, createdAt: string}
  ReleaseEntry: {id: ReleaseAction, release: string, stage: string, from?: string, scopes: {any key?: string}, accepted?: {gaps: number, reason: string}, versions: number, by: string, at: string}
  ReleaseAction: [=approved, =created, =promoted, =rolled_back]
  RoleRecord: {name: string, description: string, actions: {each: Action}, createdAt: string}
  RuleRecord: {id: string, terms: RuleTerms, format?: string, project?: string, scope?: string, onlyReports?: "true", createdAt: string, createdBy: string}
  RuleTerms: [{kind: =block, block: BlockRule}, {kind: =reserved_name, name: string}, {kind: =minimum_age, days: number, exceptions: {each: string}}, {kind: =advisories, blockFrom: [=critical, =high, =low, =malware, =moderate]}]
  StageRecord: {id: string, after?: string, repositories: {each: string}, scopes?: {any key?: string}, conditions: object, sealed?: "true", createdAt: string}
  SuccessionRecord: {id: string, note: string}
  TokenRecord: {id: string, hash: string, name: string, user: string, scopes: {each: string}, createdAt: string, expiresAt?: string, replacedBy?: string, imported?: {pbkdf2?: {rounds: number, salt: string, key: string}}, use: [=api, =exchanged, =session], workload?: Workload}
  Workload: {issuer: string, subject: string, run?: string, facts: {commit?: string, name?: string, number?: string, ref?: string, source?: string, system?: string, url?: string}}
  TrustRootRecord: {id: =sigstore, document: string, at: string, by: string}
  UserRecord: {id: string, name: string, email: string, admin: boolean, disabled: boolean, groups: {each: string}, project?: string, imported?: ImportedUser, createdAt: string}
  ImportedUser: {source: string, name: string, provider?: string, robot?: "true"}
  ReviewNote: {outcome: [=held, =rejected, =released], shown: VersionKey, reason: string, tags: {each: string}, files: {each: RecordedFile}}
  Upload: {id: string, offset: number, append: {(0): {AsyncIterable: Uint8Array}, (1): WriteOptions, returns: {Promise: number}}, commit: {(0): {hashes?: {each: [=md5, =sha1, =sha512]}}, returns: {Promise: StoredBlob}}, abort: {returns: {Promise: void}}}
  WriteOptions: {hashes?: {each: [=md5, =sha1, =sha512]}, limit: number, expected?: StoredBlob, signal?: AbortSignal, size?: number, onWriting?: {(0): ReadWritten, returns: void}}
  Principal: {name: string, user: [undefined, UserRecord], token: [undefined, TokenRecord], buildStep?: string}
  Position: {epoch: number, number: number}
  RemovedFile: {removedAt: string, digest: Digest, size: number, root: string, hashes: Hashes, path: string, upstreamAt?: string, declaredAt?: string, package: string, version: string, publishedAt: string, number?: number}
  SigningKeyType: [=ed25519, =rsa]
  SignatureWithKey: {signature: Uint8Array, keyId: string, publicKey: string}
  FormUpload: {fields: {any key?: string}, under: string}
  ClientRequest: {method: [=DELETE, =POST, =PUT], path: string, query?: string, headers?: {any key?: string}, body: {AsyncIterable: Uint8Array}, length?: number, publishes?: {package: string, version: string}}
  HtmlTag: {name: string, attributes: {Map: string, value: string}}
  TomlTable: {Map: string, value: TomlValue}
  TomlValue: [string, boolean, {each: TomlValue}, TomlTable]
  XmlNode: {name: string, attributes: {Map: string, value: string}, children: {each: XmlNode}, text: string}
  XmlLimits: {elements: number, depth: number, entities?: {Map: string, value: string}, replacesBadBytes?: boolean}
  YamlValue: ["null", string, {each: YamlValue}, YamlObject]
  YamlObject: {any key?: YamlValue}
  ErrorDetails: {retryAfter?: number, cause?: unknown, code?: string, about?: RefusedVersion, manualPage?: string, manualUrl?: string}
  RefusedVersion: {package: string, version: string, isFrozen?: "true"}
  ErrorKind: [=conflict, =corrupt, =forbidden, =invalid, =missing, =over_quota, =precondition, =range, =throttled, =too_large, =unauthenticated, =unavailable, =unsupported, =upstream]
  RegistryError: {(0): ErrorKind, (1): string, (2)?: ErrorDetails, returns: RegistryError2}
  RegistryError2: {kind: ErrorKind, retryAfter: [undefined, number], code: string, about: [undefined, RefusedVersion], manualPage: [undefined, string], manualUrl: [undefined, string]}
  BareFileSupport: {endings: {each: string}, isWrapped?: boolean, fields?: {each: BareFileField}, requests: {(0): BareFile, returns: {AsyncIterable: ClientRequest}}, companions?: {(0): BareFile, returns: {Promise: [undefined, {prefix: string, fields: {any key?: string}}]}}, component?: {(0): {(0): string, returns: [undefined, string]}, (1): string, returns: {name?: string, fields?: {any key?: string}}}}
  BareFileField: {name: string, label: string, hint: string}
  ClientEnvironment: {variables: {any key?: string}, files?: {any key?: string}}
  ClientTarget: {base: string, key: string, token: [undefined, string], folder: string}
  InstalledPackage: {name: string, version: string, files?: {each: string}}
  ClientGuide: {client: string, configure?: ClientLines, logIn?: ClientLines, install?: ClientLines, publish?: ClientLines, ci?: ClientLines, ciToken?: string, installOnce?: ClientLines}
  ClientLines: {code: string, file?: string, title?: string}
  GuideTarget: {base: string, key: string, user: string, isPublic: boolean, isRemote?: boolean, package?: InstalledPackage}
  Grammar: {name?: {(0): string, returns: string}, hasLowercasePaths?: "true", path?: {(0): string, returns: [undefined, string]}, compare?: {(0): string, (1): string, returns: [undefined, number]}, admits?: {(0): string, (1): string, returns: [undefined, boolean]}, pinned?: {(0): string, returns: [undefined, string]}, hasSoftPins?: "true", isElsewhere?: {(0): string, returns: boolean}, installsOptionalAndPeers?: "true", newest?: {tag: string, of: {(0): {Iterable: string}, returns: [undefined, string]}, canReplace?: {(0): {version: string, meta: string}, (1): string, returns: boolean}}, release?: {(0): string, returns: [undefined, VersionKey]}, enclosing?: {(0): string, returns: {each: string}}, withoutKind?: {(0): string, returns: string}, mentioned?: {(0): string, returns: {each: string}}, roleOf?: {(0): string, returns: [undefined, =description, =pointer]}, revisions?: {(0): VersionKey, returns: [undefined, string]}, version?: {(0): string, returns: [undefined, string]}, licence?: {(0): string, returns: [undefined, string]}, upstreamHasNoLicences?: "true", whyNoName?: {(0): string, returns: [undefined, string]}, whyNoVersions?: {(0): string, returns: [undefined, string]}}
  IndexFile: {path: string, content: [string, StoredBlob, Uint8Array], isNamedByDigest?: boolean}
  IndexSetParts: {record: RepositoryRecord, set: string, at: string, signer: IndexSigner, enclose: {(0): Uint8Array, (1): StoredList, (2): Uint8Array, returns: {Promise: Uint8Array}}, upstreams?: {each: UpstreamSet}}
  IndexSigner: {publicKey: string, publicKeyBytes: Uint8Array, publicKeys: {each: string}, clearSign: {(0): string, returns: string}, sign: {(0): string, returns: string}, pemKeys: {returns: {each: PemSigningKey}}}
  PemSigningKey: {fingerprint: string, publicKey: string, sign: {(0): Uint8Array, returns: {Promise: Uint8Array}}}
  StoredList: {path: string, entries: number, plain: {digest: Digest, size: number}, text: [undefined, string], blob: StoredBlob}
  UpstreamSet: {documents: {Map: string, value: Uint8Array}, lists: {Map: string, value: NamedList}}
  NamedList: {digest: string, hash?: [=md5, =sha1, =sha512], size: [undefined, number]}
  IndexSetSupport: {keyType?: [=ed25519, =rsa], lists: {(0): RepositoryRecord, returns: {each: string}}, entries: {(0): {each: VersionRecord}, (1): RepositoryRecord, returns: [{AsyncIterable: ListEntry}, {Iterable: ListEntry}]}, frame?: {(0): string, (1): number, returns: ListFrame}, alongside?: {(0): {each: string}, (1): {each: string}, returns: {each: string}}, repeats?: {(0): string, returns: [undefined, string]}, setOf: {(0): string, returns: string}, followsDocument?: {(0): string, returns: boolean}, files: {(0): {each: StoredList}, (1): IndexSetParts, returns: [{Promise: {each: IndexFile}}, {each: IndexFile}]}}
  ListEntry: {list: string, content: [string, {Iterable: string}, Uint8Array]}
  ListFrame: {head?: [string, Uint8Array], separator?: string, tail?: [string, Uint8Array]}
  UpstreamIndexSupport: {setOf: {(0): string, returns: [undefined, string]}, documents: {(0): string, returns: {each: string}}, lists: {(0): string, (1): Uint8Array, returns: [undefined, {Map: string, value: NamedList}]}, signed?: {(0): {Map: string, value: Uint8Array}, returns: [undefined, SignedDocument]}, pemSigned?: {(0): Uint8Array, returns: {Promise: PemSignedDocument}}, lastingPath?: {(0): string, (1): string, returns: string}, digestIn?: {(0): string, returns: [undefined, Digest]}, offers?: OfferSupport, merging?: MergeSupport}
  SignedDocument: {path: string, content: Uint8Array, signatures: string, type: [=binary, =text]}
  PemSignedDocument: {content: Uint8Array, signatures: {each: {hash: [=sha1, =sha256, =sha512], bytes: Uint8Array}}}
  OfferSupport: {isList: {(0): string, returns: boolean}, entries: {unpack?: {(0): Bytes, returns: {AsyncIterable: Uint8Array}}, begin?: string, end: string}, read: {(0): Uint8Array, (1): string, returns: [undefined, {version: string, files: {each: UpstreamFile}, meta: string, publishedAt: string, seenAt?: string, dateLookup?: [=found, =none, =skipped], name: string}]}, namesFiles?: {(0): string, returns: boolean}, filesIn?: {(0): string, (1): Uint8Array, returns: {each: {path: string, promised?: PromisedHashes}}}}
  MergeSupport: {setOf: {(0): string, returns: [undefined, string]}, keySet?: string, lists: {(0): string, (1): Uint8Array, returns: [undefined, {Map: string, value: NamedList}]}, partOf: {(0): string, returns: [undefined, MergedPart]}, entries: EntryShape}
  MergedPart: {list: string, isText: boolean}
  EntryShape: {unpack?: {(0): Bytes, returns: {AsyncIterable: Uint8Array}}, begin?: string, end: string, after: string, nameOf: {(0): Uint8Array, returns: string}, versionOf: {(0): Uint8Array, returns: string}, dateOf?: {(0): Uint8Array, returns: [undefined, string]}}
  ProvenanceSupport: {subjectOf: {(0): string, returns: [undefined, string]}, read: {(0): string, (1): {file: RecordedFile, package: string, version: string}, returns: [{Promise: Provenance}, Provenance]}}
  Provenance: {signer?: string, repository?: string, commit?: string, checked: [=file, =nothing, =signature]}
  RouteCall: {params: generic, request: HttpRequest, repository: Repository, principal: Principal, accounts: Accounts, base: string, nameAtRoot: [undefined, string], signedUrl: {(0): string, (1)?: [=GET, =PUT], returns: string}, target: {returns: PublishTarget}, index: {(0): string, (1): string, (2): {returns: {Promise: [undefined, RenderedIndex]}}, (3)?: string, returns: {Promise: Reply}}, piece: {(0): string, (1): {returns: {Promise: Uint8Array}}, (2)?: {isBulk: boolean}, returns: {Promise: Uint8Array}}, file: {(0): FileRecord, (1)?: {any key?: string}, returns: {Promise: Reply}}, send: {(0): string, (1)?: {(0): FileRecord, returns: {any key?: string}}, returns: {Promise: [undefined, Reply]}}, noteUse: {(0): string, returns: void}, indexed: {returns: {Promise: void}}, may: {(0): Action, (1)?: string, returns: boolean}, isOpen: boolean, allowedPrefixes: {(0)?: [=admin, =audit, =delete, =read, =write], returns: {each: string}}, requireAccess: {(0): Action, (1): string, returns: void}, elsewhere: {(0): string, (1): string, returns: [undefined, Repository]}, addressed: {(0): string, returns: [undefined, Repository]}, readable: {(0): string, returns: {each: ReadableRepository}}, copyOf: {(0): Digest, returns: {Promise: [undefined, RecordedFile]}}, audit: {(0)?: {isRequested?: boolean, allowsGap?: boolean}, returns: [undefined, RepositoryAudit]}, search: {(0): ClientSearch, returns: {Promise: ClientMatches}}, consult: {(0): {each: string}, (1): Consult, returns: {Promise: {each: generic}}}}
  HttpRequest: {id: string, method: string, path: string, query: string, headers: {Map: string, value: string}, length: [undefined, number], body: {AsyncIterable: Uint8Array}, signal: AbortSignal, remote: string, origin: string, host?: string, prefix: string, stored?: StoredBlob, isUncounted?: "true", imported?: {target: PublishTarget, waive: {(0): string, returns: void}}}
  Accounts: {login: {(0): string, (1): string, (2): string, returns: {Promise: string}}, createToken: {(0): Principal, (1): {name: string, scopes: {each: string}, expiresInDays?: number}, returns: {Promise: {value: string, token: TokenRecord}}}, revokeToken: {(0): Principal, (1): string, returns: {Promise: boolean}}, session: {(0): Principal, returns: {Promise: {value: string, expiresInSeconds: number}}}, exchange: {(0): string, (1): {id: string, remote: string, origin: string}, returns: {Promise: {value: string, expiresInSeconds: number}}}, tokens: {(0): Principal, returns: {each: TokenRecord}}}
  RenderedIndex: {contentType: string, body: [string, {AsyncIterable: [string, Uint8Array]}, Uint8Array], modified: string, headers?: {any key?: string}, file?: string}
  Reply: {status: number, reason?: string, headers: {any key?: string}, isDateWeak?: "true", contentRange?: string, body?: [string, Bytes, Uint8Array, ReplyStream]}
  ReplyStream: {size?: number}
  ReadableRepository: {record: RepositoryRecord, mayRead: {(0): string, returns: boolean}}
  RepositoryAudit: {gap: [undefined, Gap], isComplete: boolean, isImpaired: boolean, stamp: string, changedAt: string, findings: {(0): string, (1): string, returns: {Promise: {each: AuditFinding}}}, about: {(0): string, returns: {Promise: {each: {advisory: Advisory, entries: {each: AffectedPackage}}}}}, names: {returns: {Promise: {Set: string}}}, withId: {(0): string, returns: [undefined, Advisory]}}
  Gap: {kind: [=cannot_match, =chain_ends, =no_licence, =no_source, =uncertain, =unrated, =unread], reason: string}
  AuditFinding: {entries: {each: AffectedPackage}, fixes: {each: string}, advisory: Advisory}
  AffectedPackage: {format: string, name: string, release?: string, spans: {each: VersionSpan}, versions: {each: string}, isPartial?: "true"}
  VersionSpan: {from?: string, fixed?: string, last?: string, limit?: string}
  Advisory: {id: string, aliases: {each: string}, related?: {each: string}, summary: string, severity: [=critical, =high, =low, =malware, =moderate, =unknown], cvss?: {vector: string, score: number}, url?: string, modified: string, published?: string, withdrawn?: string, affected: {each: AffectedPackage}}
  ClientSearch: {words: {each: string}, labelled?: {each: string}, accepts?: {(0): SearchedTexts, returns: boolean}, texts?: {each: string}, withRemote?: boolean}
  SearchedTexts: {name: string, licence: string, keywords: {each: string}, properties: {each: string}, description: string, labels: {each: string}}
  ClientMatches: {found: {each: ClientMatch}, total: number}
  ClientMatch: {name: string, rank: number}
  Consult: {(0): AskUpstream, (1): {each: string}, (2): {(0): string, returns: boolean}, (3): {Map: string, value: WithholdingReason}, returns: {Promise: generic}}
  AskUpstream: {(0): UpstreamQuestion, returns: {Promise: UpstreamAnswer}}
  UpstreamQuestion: {path: string, headers?: {any key?: string}, body?: Uint8Array}
  UpstreamAnswer: {status: number, headers: {Map: string, value: string}, body: Uint8Array}
  WithholdingReason: [=elsewhere, =own, =private]
  RouteOptions: {action?: [=admin, =audit, =delete, =read, =write], writesIf?: {(0): Uint8Array, returns: boolean}, params?: {any key?: RegExp}, subject?: {(0): {any key?: string}, returns: string}, package?: {(0): {any key?: string}, returns: [undefined, string]}, checksAccess?: boolean, whole?: boolean, lists?: boolean, seesAsReader?: boolean, preparesWrite?: {(0): HttpRequest, returns: boolean}, usesMember?: {(0): RepositoryRecord, (1): {any key?: string}, returns: boolean}, isForSigners?: boolean, takesChecksum?: boolean, takesSignedUrl?: boolean, asksUpstreams?: [boolean, {(0): HttpRequest, returns: boolean}]}
  FormatRoute: {method: string, pattern: string, action: Action, writes: boolean, writesIf?: {(0): Uint8Array, returns: boolean}, params: {any key?: RegExp}, subject?: {(0): {any key?: string}, returns: string}, package?: {(0): {any key?: string}, returns: [undefined, string]}, checksAccess?: boolean, whole?: boolean, lists?: boolean, asksUpstreams?: [boolean, {(0): HttpRequest, returns: boolean}], seesAsReader?: boolean, preparesWrite?: {(0): HttpRequest, returns: boolean}, usesMember?: {(0): RepositoryRecord, (1): {any key?: string}, returns: boolean}, isForSigners?: boolean, takesChecksum?: boolean, takesSignedUrl?: boolean, handle: {(0): RouteCall2, returns: {Promise: Reply}}}
  RouteCall2: {params: {any key?: string}, request: HttpRequest, repository: Repository, principal: Principal, accounts: Accounts, base: string, nameAtRoot: [undefined, string], signedUrl: {(0): string, (1)?: [=GET, =PUT], returns: string}, target: {returns: PublishTarget}, index: {(0): string, (1): string, (2): {returns: {Promise: [undefined, RenderedIndex]}}, (3)?: string, returns: {Promise: Reply}}, piece: {(0): string, (1): {returns: {Promise: Uint8Array}}, (2)?: {isBulk: boolean}, returns: {Promise: Uint8Array}}, file: {(0): FileRecord, (1)?: {any key?: string}, returns: {Promise: Reply}}, send: {(0): string, (1)?: {(0): FileRecord, returns: {any key?: string}}, returns: {Promise: [undefined, Reply]}}, noteUse: {(0): string, returns: void}, indexed: {returns: {Promise: void}}, may: {(0): Action, (1)?: string, returns: boolean}, isOpen: boolean, allowedPrefixes: {(0)?: [=admin, =audit, =delete, =read, =write], returns: {each: string}}, requireAccess: {(0): Action, (1): string, returns: void}, elsewhere: {(0): string, (1): string, returns: [undefined, Repository]}, addressed: {(0): string, returns: [undefined, Repository]}, readable: {(0): string, returns: {each: ReadableRepository}}, copyOf: {(0): Digest, returns: {Promise: [undefined, RecordedFile]}}, audit: {(0)?: {isRequested?: boolean, allowsGap?: boolean}, returns: [undefined, RepositoryAudit]}, search: {(0): ClientSearch, returns: {Promise: ClientMatches}}, consult: {(0): {each: string}, (1): Consult, returns: {Promise: {each: generic}}}}
  RouteCall3: {params: generic, request: HttpRequest, repository: Repository, principal: Principal, accounts: Accounts, base: string, nameAtRoot: [undefined, string], signedUrl: {(0): string, (1)?: [=GET, =PUT], returns: string}, target: {returns: PublishTarget}, index: {(0): string, (1): string, (2): {returns: {Promise: [undefined, RenderedIndex]}}, (3)?: string, returns: {Promise: Reply}}, piece: {(0): string, (1): {returns: {Promise: Uint8Array}}, (2)?: {isBulk: boolean}, returns: {Promise: Uint8Array}}, file: {(0): FileRecord, (1)?: {any key?: string}, returns: {Promise: Reply}}, send: {(0): string, (1)?: {(0): FileRecord, returns: {any key?: string}}, returns: {Promise: [undefined, Reply]}}, noteUse: {(0): string, returns: void}, indexed: {returns: {Promise: void}}, may: {(0): Action, (1)?: string, returns: boolean}, isOpen: boolean, allowedPrefixes: {(0)?: [=admin, =audit, =delete, =read, =write], returns: {each: string}}, requireAccess: {(0): Action, (1): string, returns: void}, elsewhere: {(0): string, (1): string, returns: [undefined, Repository]}, addressed: {(0): string, returns: [undefined, Repository]}, readable: {(0): string, returns: {each: ReadableRepository}}, copyOf: {(0): Digest, returns: {Promise: [undefined, RecordedFile]}}, audit: {(0)?: {isRequested?: boolean, allowsGap?: boolean}, returns: [undefined, RepositoryAudit]}, search: {(0): ClientSearch, returns: {Promise: ClientMatches}}, consult: {(0): {each: string}, (1): Consult, returns: {Promise: {each: generic}}}}
  RouteCall4: {params: generic, request: HttpRequest, repository: Repository, principal: Principal, accounts: Accounts, base: string, nameAtRoot: [undefined, string], signedUrl: {(0): string, (1)?: [=GET, =PUT], returns: string}, target: {returns: PublishTarget}, index: {(0): string, (1): string, (2): {returns: {Promise: [undefined, RenderedIndex]}}, (3)?: string, returns: {Promise: Reply}}, piece: {(0): string, (1): {returns: {Promise: Uint8Array}}, (2)?: {isBulk: boolean}, returns: {Promise: Uint8Array}}, file: {(0): FileRecord, (1)?: {any key?: string}, returns: {Promise: Reply}}, send: {(0): string, (1)?: {(0): FileRecord, returns: {any key?: string}}, returns: {Promise: [undefined, Reply]}}, noteUse: {(0): string, returns: void}, indexed: {returns: {Promise: void}}, may: {(0): Action, (1)?: string, returns: boolean}, isOpen: boolean, allowedPrefixes: {(0)?: [=admin, =audit, =delete, =read, =write], returns: {each: string}}, requireAccess: {(0): Action, (1): string, returns: void}, elsewhere: {(0): string, (1): string, returns: [undefined, Repository]}, addressed: {(0): string, returns: [undefined, Repository]}, readable: {(0): string, returns: {each: ReadableRepository}}, copyOf: {(0): Digest, returns: {Promise: [undefined, RecordedFile]}}, audit: {(0)?: {isRequested?: boolean, allowsGap?: boolean}, returns: [undefined, RepositoryAudit]}, search: {(0): ClientSearch, returns: {Promise: ClientMatches}}, consult: {(0): {each: string}, (1): Consult, returns: {Promise: {each: generic}}}}
  RouteCall5: {params: generic, request: HttpRequest, repository: Repository, principal: Principal, accounts: Accounts, base: string, nameAtRoot: [undefined, string], signedUrl: {(0): string, (1)?: [=GET, =PUT], returns: string}, target: {returns: PublishTarget}, index: {(0): string, (1): string, (2): {returns: {Promise: [undefined, RenderedIndex]}}, (3)?: string, returns: {Promise: Reply}}, piece: {(0): string, (1): {returns: {Promise: Uint8Array}}, (2)?: {isBulk: boolean}, returns: {Promise: Uint8Array}}, file: {(0): FileRecord, (1)?: {any key?: string}, returns: {Promise: Reply}}, send: {(0): string, (1)?: {(0): FileRecord, returns: {any key?: string}}, returns: {Promise: [undefined, Reply]}}, noteUse: {(0): string, returns: void}, indexed: {returns: {Promise: void}}, may: {(0): Action, (1)?: string, returns: boolean}, isOpen: boolean, allowedPrefixes: {(0)?: [=admin, =audit, =delete, =read, =write], returns: {each: string}}, requireAccess: {(0): Action, (1): string, returns: void}, elsewhere: {(0): string, (1): string, returns: [undefined, Repository]}, addressed: {(0): string, returns: [undefined, Repository]}, readable: {(0): string, returns: {each: ReadableRepository}}, copyOf: {(0): Digest, returns: {Promise: [undefined, RecordedFile]}}, audit: {(0)?: {isRequested?: boolean, allowsGap?: boolean}, returns: [undefined, RepositoryAudit]}, search: {(0): ClientSearch, returns: {Promise: ClientMatches}}, consult: {(0): {each: string}, (1): Consult, returns: {Promise: {each: generic}}}}
  UpstreamListing: {urls?: {Map: string, value: string}, withdrawn?: boolean, created: string, modified: string, meta: string, tags: {any key?: string}, versions: {each: OfferedVersion}}
  OfferedVersion: {version: string, files: {each: UpstreamFile}, meta: string, publishedAt: string, seenAt?: string, dateLookup?: [=found, =none, =skipped]}
  UpstreamProtocol: {root?: string, listing?: {locate?: {(0): {base: string, read: {(0): string, (1): number, (2)?: SummarizeDocument, returns: {Promise: [undefined, Uint8Array]}}}, (1)?: string, returns: {Promise: URL}}, ask: {(0): string, (1): URL, returns: [undefined, DocumentRequest]}, askMore?: {(0): string, (1): URL, returns: {each: DocumentRequest}}, lacks?: {(0): {base: string, read: {(0): string, (1): number, (2)?: SummarizeDocument, returns: {Promise: [undefined, Uint8Array]}}}, (1): string, (2)?: number, returns: {Promise: boolean}}, parse: {(0): string, (1): Uint8Array, (2): DocumentSource, returns: MaybePromise}, parseLarge?: {(0): string, (1): {returns: {AsyncIterable: Uint8Array}}, returns: {Promise: LargeUpstreamListing}}, parts?: {(0): Uint8Array, returns: [{AsyncIterable: DocumentPart}, {Iterable: DocumentPart}]}, sections?: SectionSupport, packageOf: {(0): string, returns: [undefined, string]}, datedBy?: {(0): VersionKey, returns: {each: string}}, hasDeclaredDates?: boolean, hasMovableTags?: boolean, withdraws?: boolean, unlisted?: {(0): string, returns: [undefined, string]}, withoutListing?: {(0): string, returns: [undefined, {version: string, url: string}]}}, lookup?: ReferenceProtocol, locateFile?: {(0): string, (1): FileLocator, returns: {Promise: [undefined, LocatedFile]}}, isUndated?: boolean, whereToFind?: string, entry?: string, tokens?: boolean, identify?: {(0): {AsyncIterable: Uint8Array}, (1)?: string, returns: {Promise: [undefined, PackageIdentity]}}, factsIn?: {(0): ArrivedUpstreamFile, returns: {Promise: [undefined, VersionFacts]}}, mayBeGenerated?: {(0): string, returns: boolean}, checkFile?: {(0): string, (1): {AsyncIterable: Uint8Array}, returns: {Promise: void}}, mutable?: {(0): string, returns: boolean}, replacesFiles?: boolean, isSpread?: boolean, indexSets?: UpstreamIndexSupport, dateBeside?: {(0): string, returns: [undefined, DatingDocument]}, sumBeside?: {(0): string, returns: [undefined, {path: string, hash: [=md5, =sha1, =sha256, =sha512]}]}}
  SummarizeDocument: {(0): Uint8Array, returns: {Promise: Uint8Array}}
  DocumentRequest: {path: string, headers?: {any key?: string}, optional?: boolean}
  DocumentSource: {base: string, url: string, read: {(0): string, (1): number, (2)?: SummarizeDocument, returns: {Promise: [undefined, Uint8Array]}}, headers: {Map: string, value: string}, rest: {returns: {AsyncIterable: Uint8Array}}, part: {(0): string, returns: {Promise: Uint8Array}}}
  MaybePromise: [{Promise: UpstreamListing}, UpstreamListing]
  LargeUpstreamListing: {versions: {AsyncIterable: OfferedVersion}, urls: {Map: string, value: string}, created: string, modified: string, meta: string, tags: {any key?: string}}
  DocumentPart: {at 0: string, at 1: Uint8Array}
  SectionSupport: {common: string, sectionOf: {(0): string, returns: [undefined, string]}, documents: {(0): string, returns: {each: string}}, reader: {returns: {Promise: SectionReader}}}
  SectionReader: {entries: {(0): {AsyncIterable: Uint8Array}, (1): {(0): string, returns: void}, returns: {AsyncIterable: {each: Buffer}}}, nameOf: {(0): Buffer, returns: [undefined, string]}, read: {(0): string, (1): {each: Buffer}, returns: {Promise: {versions: {each: OfferedVersion}, digest: string}}}}
  ReferenceProtocol: {ask: {(0): string, (1): string, (2)?: Manifest, returns: {each: DocumentRequest}}, parse: {(0): {name: string, reference: string}, (1): Uint8Array, (2): LookupSource, returns: MaybePromise2}, versionIn?: {(0): {Map: string, value: string}, returns: [undefined, string]}, referenceOf: {(0): string, returns: [undefined, {name: string, reference: string}]}, fileOf: {(0): string, returns: [undefined, {package: string, version: string, promised: [undefined, PromisedHashes], publishedAt?: string, notBefore?: string}]}, sourceOf?: {(0): string, (1): Manifest, returns: [undefined, FileSource]}}
  LookupSource: {repository: {key: string, settings?: {any key?: [string, number]}}, isRecorded: {(0): string, returns: {Promise: boolean}}, pages: {(0): string, returns: {AsyncIterable: Uint8Array}}, base: string, url: string, read: {(0): string, (1): number, (2)?: SummarizeDocument, returns: {Promise: [undefined, Uint8Array]}}, headers: {Map: string, value: string}, rest: {returns: {AsyncIterable: Uint8Array}}, part: {(0): string, returns: {Promise: Uint8Array}}}
  MaybePromise2: [undefined, LookupResult, {Promise: [undefined, LookupResult]}]
  LookupResult: {version: string, path: string, bytes?: Uint8Array, meta?: string, tag?: string}
  FileSource: {path: string, size: number, gitId: [undefined, string]}
  FileLocator: {get: {(0): string, (1)?: {headers: {any key?: string}, body: Uint8Array}, returns: {Promise: [undefined, {url: string, headers: {Map: string, value: string}, body: Buffer}]}}, base: string, read: {(0): string, (1): number, (2)?: SummarizeDocument, returns: {Promise: [undefined, Uint8Array]}}}
  LocatedFile: {url: string, promised?: PromisedHashes, size?: number, credentials?: {any key?: string}, content?: string}
  ArrivedUpstreamFile: {path: string, signal: AbortSignal, open: {returns: {Promise: Bytes}}, entry: {(0): RegExp, returns: {Promise: [undefined, Buffer]}}, read: {(0): string, returns: {Promise: [undefined, Buffer]}}}
  DatingDocument: {path: string, read: {(0): Uint8Array, returns: [undefined, string]}, isDeclared?: boolean}
  Format: {name: string, title?: string, sign?: {letters: string, colour: string}, routes: {each: FormatRoute}, alias?: string, yieldsName?: "true", ownPath?: {(0): string, (1): RepositoryRecord, returns: string}, root?: string, sharesRootOf?: string, mirroredRegistry?: {(0): HttpRequest, returns: [undefined, string]}, rootRoutes?: {each: RootRoute}, logins?: {each: RootRoute}, hashes: {each: [=md5, =sha1, =sha512]}, contentType?: {(0): string, returns: string}, credentials?: {(0): HttpRequest, returns: [undefined, string]}, error?: {(0): RegistryError2, (1): number, (2): HttpRequest, returns: Reply}, withNotice?: {(0): Reply, (1): string, returns: Reply}, quotaStatus?: "413", warnCode?: number, isPlain?: "true", isPermanent?: "true", grammar?: Grammar, facts?: {(0): Manifest, (1): [undefined, {meta: string}], returns: VersionFacts}, dependencies?: {returns: {Promise: DependencyReader}}, installed?: {each: [InstalledArchive, InstalledFile, InstalledProgram]}, images?: {returns: {Promise: ImageSupport}}, deploysImages?: {(0): {meta: string}, returns: boolean}, purl?: PackageUrlRules, advisories?: AdvisorySupport, provenance?: ProvenanceSupport, signatures?: {returns: {Promise: SignatureSupport}}, isVersion?: {(0): VersionKey, returns: boolean}, isComplete?: {(0): Manifest, returns: boolean}, parts?: {packageOf: {(0): string, returns: string}, namesOf: {(0): string, returns: {each: string}}, composition?: Composition}, settings?: {any key?: FormatSetting}, upkeep?: {(0): Repository, (1): Principal, returns: {Promise: void}}, removedWith?: {(0): PackageRecords, (1): FileRecord, returns: {Promise: {each: Step}}}, restoredWith?: {(0): Repository, (1): FileRecord, returns: {Promise: {each: Step}}}, retainable?: {(0): PackageRecords, (1): string, (2)?: KeepRecord, returns: {Promise: [undefined, RetainablePackage]}}, places?: {(0): Manifest, returns: {each: string}}, retractions?: {(0): {each: Manifest}, returns: {(0): string, returns: boolean}}, promotion?: PromotionSupport, upstream?: UpstreamProtocol, indexSets?: IndexSetSupport, keyType?: [=ed25519, =rsa], lock?: LockSupport, bareFiles?: BareFileSupport, inventory?: {returns: {Promise: Inventory}}, layout?: ExportLayout, imports?: {returns: {Promise: ImportSupport}}, environment?: {(0): ClientTarget, returns: ClientEnvironment}, setups?: {returns: {Promise: {each: ClientSetup}}}, clients?: {(0): GuideTarget, returns: {each: ClientGuide}}}
  RootRoute: {method: string, pattern: string, params: {any key?: RegExp}, spansRepositories?: "true", handle: {(0): RootCall, returns: {Promise: Reply}}}
  RootCall: {request: HttpRequest, params: {any key?: string}, accounts: Accounts, principal: {(0)?: string, returns: [Principal, {Promise: Principal}]}, repositories: {(0): Principal, returns: {each: {repository: Repository, reads: {(0): string, returns: boolean}, allowedPrefixes: {each: string}}}}, forward: [undefined, {(0): HttpRequest, returns: {Promise: Reply}}]}
  DependencyReader: {(0): DependencySource, returns: {Promise: [undefined, DeclaredDependencies]}}
  DependencySource: {repository: Repository, record: [undefined, VersionRecord], files: {returns: {Promise: {each: RecordedFile}}}, lookUp: {(0): {(0): Repository, returns: {Promise: [undefined, RecordedFile]}}, returns: {Promise: [undefined, FoundFile]}}, readLockFile: {(0): string, (1): {AsyncIterable: Uint8Array}, returns: {Promise: {locked: {each: LockedVersion}, elsewhere: {each: string}, unchecked: {each: UncheckedEntry}}}}, reading: {client: string, signal: AbortSignal}}
  FoundFile: {file: RecordedFile, open: {returns: {Promise: Bytes}}}
  LockedVersion: {package: string, version: string, files: {each: LockedFile}}
  LockedFile: {name?: string, sums: {each: string}}
  UncheckedEntry: {package: string, version: string, reason: string}
  DeclaredDependencies: {dependencies: {each: VersionDependency}, gaps?: {each: DependencyGap}}
  DependencyGap: {reason: string, awaits?: string}
  InstalledArchive: {archive: RegExp, notes: RegExp, described: {(0): {Map: string, value: string}, returns: InstalledItems}, guess: {(0): string, (1): {Map: string, value: string}, (2): {each: InstalledPackage2}, returns: [undefined, InstalledPackage2]}}
  InstalledItems: [{AsyncIterable: [undefined, InstalledPackage2]}, {Iterable: [undefined, InstalledPackage2]}]
  InstalledPackage2: {meta?: string, architecture?: string, licences?: {each: string}, supplier?: string, isUnidentified?: "true", digest?: string, aliases?: {each: string}, isUnpublished?: "true", mayBeOfSystem?: "true", package: string, version: string}
  InstalledFile: {path: RegExp, within?: RegExp, bytes: number, isWhole?: "true", isNotice?: "true", read: {(0): Buffer, (1): string, (2): ReportGap, (3): BeforeUnpacking, returns: InstalledItems}}
  ReportGap: {(0): string, (1)?: =limit, returns: void}
  BeforeUnpacking: {(0): number, returns: {Promise: void}}
  InstalledProgram: {scan: {(0): Buffer, (1): number, (2)?: string, returns: [undefined, ProgramScanner]}, unlessListedBy?: RegExp}
  ProgramScanner: {write: {(0): Buffer, returns: void}, end: {(0): ReportGap, (1): BeforeUnpacking, returns: InstalledItems}}
  ImageSupport: {partsOf: {(0): Repository, (1): VersionRecord, returns: {Promise: ImageParts}}, billsOf: {(0): Repository, (1): VersionRecord, returns: {Promise: {each: ReferringSbom}}}, attach: {(0): VersionRecord, (1): Uint8Array, (2): SbomKind, returns: {each: ClientRequest}}}
  ImageParts: {layers: {each: {digest: string, path: string, name?: string, isEvidence?: boolean}}, images: {each: {version: string, platform: [undefined, string]}}}
  ReferringSbom: {kind: SbomKind, file: FileRecord, subject: string, referrer: string, isAttestation: boolean}
  SbomKind: [=cyclonedx, =spdx]
  PackageUrlRules: {type?: string, name?: {(0): string, returns: string}, isOfDistribution?: "true", details?: {(0): {package: string, version: string, meta: string}, returns: PackageUrlDetails}}
  PackageUrlDetails: {version?: string, vendor?: string, qualifiers?: {any key?: [undefined, string]}}
  AdvisorySupport: {ecosystems: {each: string}, comparable?: {(0): string, returns: string}, ignoresCase?: "true", distribution?: {knownAs: {(0): {package: string, version: string, meta: string}, returns: {each: VersionKey}}, releasesOf: {(0): string, (1)?: string, returns: [undefined, {each: string}]}, presumed?: {each: string}}}
  SignatureSupport: {schemes: {each: [=notation, =openpgp, =sigstore]}, comesLater?: "true", howToSign: string, isLocalOnly?: "true", find: {(0): Manifest, (1): SignatureSource, (2): {each: string}, returns: [{each: SignedFile}, {Promise: {each: SignedFile}}]}, vouchesFor?: {(0): Manifest, (1): {each: string}, returns: {each: string}}}
  SignatureSource: {versions: {returns: {Promise: {each: Manifest}}}, tag: {(0): string, returns: {Promise: [undefined, string]}}, file: {(0): string, returns: {Promise: [undefined, RecordedFile]}}, bytes: {(0): RecordedFile, (1)?: {start: number, end: number}, returns: {AsyncIterable: Uint8Array}}, document: {(0): string, returns: {Promise: [undefined, Buffer]}}, upstream: [undefined, {(0): DocumentRequest, (1): boolean, returns: {Promise: [undefined, Buffer]}}]}
  SignedFile: {file: RecordedFile, documents: {returns: [{AsyncIterable: SignatureDocument}, {Iterable: SignatureDocument}]}}
  SignatureDocument: {file?: RecordedFile, read: {returns: {Promise: {each: Signature}}}}
  Signature: [NotationSignature, OpenPgpSignature, SigstoreSignature]
  NotationSignature: {scheme: =notation, encoding: [=cose, =jws], envelope: Buffer, subject: SignedSubject}
  SignedSubject: {digests: {any key?: [undefined, string]}, isName: {(0): [undefined, string], returns: boolean}}
  OpenPgpSignature: {scheme: =openpgp, packets: Buffer, type: [=binary, =text], content: {returns: {AsyncIterable: Uint8Array}}}
  SigstoreSignature: {scheme: =sigstore, bundle: unknown, claim?: Buffer, subject: SignedSubject}
  Composition: {linksOf: {(0): Manifest, returns: VersionLinks2}, subjectOf: {(0): string, returns: [undefined, string]}, treeOf?: {(0): Manifest, returns: {each: NamedPart}}}
  VersionLinks2: {contains: {each: string}, uses: {each: string}, parent?: string, subject: [undefined, string], isUsable: boolean}
  NamedPart: {name: string, path: string, size: number}
  FormatSetting: {description: string, values: [{each: string}, RegExp, {from: number, to: number}], isForAllTypes?: "true"}
  PackageRecords: {package: {(0): string, returns: {Promise: [undefined, Package]}}, versions: {(0): string, returns: {AsyncIterable: VersionRecord}}, version: {(0): string, (1): string, returns: {Promise: [undefined, VersionRecord]}}, tags: {(0): string, returns: {Promise: {any key?: string}}}}
  KeepRecord: {(0): VersionRecord, returns: VersionRecord}
  RetainablePackage: {versions: {each: RetainableVersion}, removal: {(0): {Set: string}, returns: {Promise: {Map: string, value: {each: Step}}}}}
  RetainableVersion: {record: VersionRecord, tags: {each: string}, alsoUsed?: {each: string}, needs?: [{each: string}, {(0): PackageRecords, returns: {Promise: {each: string}}}]}
  PromotionSupport: {relations?: {(0): PackageRecords, (1): string, returns: {Promise: {(0): string, returns: RecordRelations}}}, notes?: {(0): {each: VersionRecord}, (1): string, returns: string}, check?: {(0): RepositoryRecord, (1): VersionRecord, returns: void}}
  RecordRelations: {needs?: {each: VersionKey}, includes?: {each: VersionKey}, describedBy?: {each: {package: string, version: string, tags: {each: string}}}}
  LockSupport: {files: {each: LockFile}, names: string, find: {(0): Repository, (1): LockedVersion, (2)?: Platform, returns: {Promise: [undefined, {each: NeededFile}]}}, told?: {(0): {path: string, meta: string}, returns: {each: string}}, sum?: {(0): Repository, (1): {path: string, file: StoredBlob}, (2): AbortSignal, returns: {Promise: string}}, sumOfBytes?: {(0): Bytes, (1): string, (2): AbortSignal, returns: {Promise: string}}}
  LockFile: {name: RegExp, read: {(0): string, (1)?: Platform, returns: LockContent}}
  Platform: {os: string, architecture: string}
  LockContent: {locked: {each: LockedVersion}, elsewhere: {each: string}, unchecked?: {each: UncheckedEntry}, includes?: {each: IncludedFile}}
  IncludedFile: {line: string, path: string, isConstraint: boolean}
  NeededFile: {name: string, path: [undefined, string], sums: {each: string}}
  Inventory: {repositories: {(0): OtherRegistry, returns: {Promise: [undefined, {each: OtherRepository}]}}, files: {(0): OtherRegistry, returns: {AsyncIterable: InventoryFile}}, request?: {(0): {path: string}, returns: InventoryRequest}, signIn?: string}
  OtherRegistry: {url: URL, options: {any key?: string}, isNamed: boolean, requests: number, document: {(0): [string, URL], (1)?: InventoryRequest, returns: {Promise: [undefined, OtherDocument]}}, copied?: CopiedFiles, stream: {(0): [string, URL], returns: {AsyncIterable: Uint8Array}}}
  InventoryRequest: {method?: =HEAD, headers?: {any key?: string}, subject?: string}
  OtherDocument: {url: URL, headers: {Map: string, value: string}, body: Buffer}
  CopiedFiles: {(0): string, returns: {Promise: {each: {path: string, tags?: {each: string}}}}}
  OtherRepository: {url: URL, name?: string, upstream?: string, refusal?: string, losses?: {each: string}}
  InventoryFile: {path: string, location?: string, fields?: {any key?: string}, size?: number, digests?: PromisedHashes, revision?: string, publishedAt?: string, mediaType?: string, entry?: string, attestations?: string, tags?: {each: string}, deprecated?: string, yanked?: string, refusal?: string, hides?: string}
  ExportLayout: {place?: {(0): string, returns: string}, documents?: {(0): ExportedPackage, returns: [{AsyncIterable: LayoutDocument}, {Iterable: LayoutDocument}]}, root?: {(0): {each: string}, returns: LayoutDocument}}
  ExportedPackage: {repository: Repository, name: string, versions: {each: VersionRecord}, tags: {any key?: string}}
  LayoutDocument: {place: string, text: string}
  ImportSupport: {place?: {(0): ImportedItem, returns: [undefined, ImportPlace]}, requests?: {(0): ImportedFile, returns: [undefined, {AsyncIterable: ClientRequest}]}, checkTag?: {(0): string, returns: unknown}, deprecate?: {(0): FileRecord, (1): [undefined, string], returns: ClientRequest}, yank?: {(0): FileRecord, (1): [undefined, string], returns: [undefined, ClientRequest]}, remove?: {(0): FileRecord, (1): ImportedItem, (2): boolean, returns: [undefined, ClientRequest]}, revisions?: RevisionSupport, listingFolder?: string, listedAt?: {(0): string, returns: [undefined, string]}, tagsIn?: {(0): string, returns: {any key?: [undefined, string]}}, inventoryFolder?: {(0): ImportedItem, returns: [undefined, string]}}
  ImportedItem: {path: string, fields?: {any key?: string}, mediaType?: string, entry?: string, attestations?: string, tags?: {each: string}}
  ImportPlace: {group?: string, stage?: number, isPart?: "true", isUndated?: "true"}
  ImportedFile: {item: ImportedItem, waive: {(0): string, returns: void}, partsBelow: {(0): string, returns: {Promise: {each: string}}}, part: {(0): string, returns: {Promise: Bytes}}, name: string, bytes: Bytes, sha256: string, repository: Repository, base: string, signal: AbortSignal, field: {(0): string, returns: [undefined, string]}}
  RevisionSupport: {folderOf: {(0): string, returns: string}, commit: {(0): string, (1): {Map: string, value: string}, (2): {each: string}, returns: ClientRequest}, servedFile: {(0): Repository, (1): string, returns: {Promise: [undefined, FileRecord]}}, servedPaths: {(0): Repository, (1): string, returns: {AsyncIterable: string}}, normalize: {(0): string, returns: string}}
  ClientSetup: {programs: {at 0: string, at 1: string}, keepsOtherSources?: "true", files: {(0): SetupTarget, (1): UserMachine, returns: {each: SettingsFile}}, sources: {(0): AskClient, returns: {Promise: {each: ClientSource}}}}
  SetupTarget: {base: string, key: string, isLocal: boolean, isPublic: boolean, token: [undefined, string], site: string, otherSites: {each: string}, mirrors: {each: {registry: string, key: string}}}
  UserMachine: {home: string, configHome: string, platform: string, environment: {any key?: [undefined, string]}, exists: {(0): string, returns: boolean}, read: {(0): string, returns: string}}
  SettingsFile: {path: string, syntax: [=ini, =json, =python-ini, =toml, =whole, =words, =xml, =yaml], entries: {each: SettingsEntry}, note?: string}
  SettingsEntry: {key: {each: string}, text: [string, {(0): [undefined, string], returns: string}], isSection?: "true"}
  AskClient: {(0): {each: string}, (1)?: ClientQuestion, returns: {Promise: string}}
  ClientQuestion: {variables?: {any key?: string}, files?: {any key?: string}, mayFail?: "true"}
  ClientSource: {address: string, scope?: string}
  PackageReading: {package: [undefined, Package], isLastAttempt: boolean}
  PackageChange: {steps: {each: Step}, isLocked?: boolean, present?: {each: VersionKey}}
  Budget: {(0): string, (1): {}, returns: Budget2}
  Budget2: {spend: {(0): generic, (1)?: number, returns: void}, left: {(0): generic, returns: number}}
  Pace: {isDue: boolean, rest: {returns: {Promise: void}}}
