/**
 * The interface of Cairn's plugins. A plugin is one JavaScript module that exports `manifest` and at least one of `validate`, `onEvent`,
 * `onDownloads` and `facts`. It has the language (ES2023) and `console`, but no imports, timers, `URL` or `crypto`; bundle what you need.
 * Variables do not reliably outlive a run: use the store.
 *
 * A run is stopped, and counts as failed, if it passes its deadline, 64 MiB of memory, 1 MiB of output, 100 printed lines or 250 calls of
 * `host`, or if it uses a host or right that the manifest does not name. Calls of `host` are carried out one after the other.
 * At most four runs of `validate` go on at a time. After three stops in a row, `validate` and `facts` fail at once for five seconds.
 */

export interface Manifest {
  /** Lowercase letters, digits, ".", "_" and "-". */
  name: string
  version: string
  description?: string
  /** The types of events that `onEvent` receives, such as `version.published`. */
  events?: string[]
  /** `onEvent` receives no events about the parts of an image, which have `data.part`. */
  versionsOnly?: boolean
  /** `validate` also gets the facts that only the files of an upstream tell, such as the licence of a wheel, crate, gem or jar. */
  upstreamFacts?: boolean
  /** Where `host.fetch` may go: `api.example`, `api.example:8443`, `*.tools.example`. Private addresses also need CAIRN_UPSTREAM_ALLOW. */
  hosts?: string[]
  may?: ('read-files' | 'store' | 'release')[]
  settings?: Record<string, Setting>
}

export interface Setting {
  /** `list`: of texts. `url`: `host.fetch` may go to its server, too. `secret`: read it with `host.secret`. */
  type: 'text' | 'number' | 'boolean' | 'list' | 'url' | 'secret'
  about?: string
  default?: string | number | boolean | string[]
  /** Without this or a default, the plugin cannot be enabled until the setting has a value. */
  optional?: boolean
}

/**
 * Decides about a version before anybody can download it, and again when it gains files. Returning nothing lets it pass. The publisher's
 * client prints the sentence of `refuse`; reviewers see that of `hold`. `wait` is like `hold`, but ends by itself when the version
 * gains a file and then passes. The administrator chooses the deadline.
 */
export type Validate = (version: Version, host: Host) => Verdict | Promise<Verdict>
export type Verdict = { refuse: string } | { hold: string } | { wait: string } | undefined

/** Receives events in order, at least once each. An event that fails is repeated, and the later ones wait. Deadline: 30 s. */
export type OnEvent = (event: Event, host: Host) => void | Promise<void>

/** Receives new downloads every few seconds, at most 100 files at a time. A crash of the registry may lose some. Deadline: 30 s. */
export type OnDownloads = (downloads: Downloads[], host: Host) => void | Promise<void>

/** Adds at most 20 facts to a version's page, for everybody who sees that page. They are kept for a minute. Deadline: 10 s. */
export type Facts = (version: Version, host: Host) => Fact[] | Promise<Fact[]>

export interface Fact {
  label: string
  value: string | number | boolean
  /** Makes the value a link. */
  url?: string
}

export interface Version {
  repository: string
  /** Such as `npm`, `pypi` or `maven`. */
  format: string
  package: string
  /** Empty in formats without versions, and a digest for images. */
  version: string
  tags: string[]
  /** Empty for versions of upstreams, and for stored ones. */
  publisher: string
  isFromUpstream: boolean
  /** False while a main file is still to come, as for a Maven jar without its POM or an upstream's signature. Facts may be unknown then. */
  isComplete: boolean
  /** What the version says about itself. */
  facts: {
    description?: string
    /** In the package's own words. */
    licence?: string
    /**
     * The same as an SPDX expression; absent if the words are not recognised. A name that leaves the version open is a reference to its
     * family, such as `LicenseRef-BSD`, `LicenseRef-GPL` or `LicenseRef-Public-Domain`.
     */
    spdxLicence?: string
    keywords?: string[]
    authors?: string[]
    links?: { homepage?: string; source?: string; issues?: string; documentation?: string }
    dependencies?: { name: string; range: string; kind: 'runtime' | 'development' | 'build' | 'optional' | 'peer' }[]
    deprecated?: string
    platforms?: string[]
    readme?: string
  }
  /** What attestations say about the file at `path`. `signature`: it matches its certificate, whose issuer is not checked. */
  provenance: {
    path: string
    checked: 'signature' | 'file' | 'nothing'
    signer?: string
    repository?: string
    commit?: string
  }[]
  /** The artifact first. `isNew`: it arrives with this request. */
  files: { path: string; size: number; sha256: string; isNew: boolean }[]
}

/** An event as webhooks receive it. */
export interface Event {
  /** The same when the event is repeated. */
  id: string
  type: string
  time: string
  /** A package URL, or the key of a repository. */
  subject: string
  data: { repository: string; format: string; by: string; package?: string; version?: string; [field: string]: unknown }
}

export interface Downloads {
  /** The repository that holds the file, also if it was downloaded through a virtual one. */
  repository: string
  format: string
  package: string
  version: string
  path: string
  count: number
}

export interface Host {
  // biome-ignore lint/suspicious/noExplicitAny: the manifest of each plugin decides about the types
  settings: Record<string, any>
  /** Secrets are blanked out in logs, verdicts and facts. */
  secret(name: string): string | undefined
  /** Follows redirects among the plugin's hosts. Throws if there is no reply, or if it is larger than 1 MiB. */
  fetch(url: string, request?: { method?: string; headers?: Record<string, string>; body?: string }): Promise<Reply>
  /** Needs `store`. It holds JSON: 5000 keys, 64 KiB for each, 4 MiB in all. Runs of `validate` and `facts` may overlap. */
  store: {
    get<T = unknown>(key: string): Promise<T | undefined>
    set(key: string, value: unknown): Promise<void>
    delete(key: string): Promise<void>
  }
  /** Needs `read-files`. The files of the version that the run is about; undefined: there is no such file, archive or entry. */
  files: {
    /** The first MiB of a file, or of an entry of that archive. */
    read(
      path: string,
      options?: { entry?: string; encoding?: 'utf8' | 'latin1' | 'base64' },
    ): Promise<{ text: string; isComplete: boolean } | undefined>
    /** The first 10,000 entries of an archive. `named`: only those with these file names, in any folder and any case. */
    entries(
      path: string,
      options?: { named?: string[] },
    ): Promise<{ entries: { path: string; size: number; isFile: boolean }[]; isComplete: boolean } | undefined>
  }
  /**
   * Needs the right `release`. Approves a version if it is quarantined and has no other files than `files`. Pass it the `data` of
   * `version.held`.
   */
  release(version: {
    repository: string
    package?: string
    version?: string
    files?: { sha256: string }[]
  }): Promise<void>
}

export interface Reply {
  status: number
  ok: boolean
  /** Names in lowercase. */
  headers: Record<string, string>
  text(): Promise<string>
  // biome-ignore lint/suspicious/noExplicitAny: as in the standard fetch
  json(): Promise<any>
}

/** NAME.test.json, which `cairn plugin test NAME.js` runs. No request leaves the machine, and the cases share one store. */
export interface Tests {
  settings?: Record<string, unknown>
  cases: {
    title?: string
    /** One of these four. Fields that are left out are those of a sample. An event may be one that a webhook received. */
    validate?: Partial<Version>
    facts?: Partial<Version>
    onEvent?: Partial<Event>
    onDownloads?: Partial<Downloads>[]
    /** The entries of the version's archive, by path. */
    contents?: Record<string, string>
    /** The keys are URLs. A body that is not a string is sent as JSON. */
    replies?: Record<string, { status?: number; body?: unknown }>
    /** The beginning of each line that the case must result in, such as `pass`, `refuse: …` or `POST https://…`. */
    expect?: string[]
  }[]
}
