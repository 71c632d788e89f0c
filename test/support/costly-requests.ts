/**
 * Requests that are small to send and costly to read, and honest ones of ten times the usual size. test/bad-inputs/budgets.test.ts checks
 * their answers; the bench `budgets` sends eight of each at once, and measures what others notice.
 */

import { createHash } from 'node:crypto'
import { COSTLY_PACKAGES, prepareCostlyPackages } from './costly-packages.js'
import { publishDocument } from './npm-package.js'

export interface CostlyRequest {
  what: string
  method: 'PUT' | 'POST'
  /** `copy` tells apart the requests that are sent at once. */
  path(copy: number): string
  type?: string
  body(): string | Buffer
  status: number
  /** What the answer says. */
  says: RegExp
}

/** Sends a request to the primary as an administrator, and throws unless it succeeds. */
export type SetUpCall = (method: string, path: string, body: object) => Promise<unknown>

const MIB = 1024 * 1024
const API = '/api/v1'

/** Creates what the requests need: a public repository `costly-FORMAT` for some formats, and a version. */
export async function prepareCostlyRequests(call: SetUpCall): Promise<void> {
  for (const format of ['npm', 'pypi'])
    await call('POST', `${API}/repositories`, { key: `costly-${format}`, format, is_public: true })
  await call('PUT', '/repository/costly-npm/left', publishDocument({ name: 'left', version: '1.0.0' }))
  await prepareCostlyPackages(call)
}

export const many = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at))
/** Returns as many copies of a text as fit into a size. */
const filled = (text: string, bytes: number): string => text.repeat(Math.floor((bytes - 200) / Buffer.byteLength(text)))
const hashOf = (algorithm: string, at: number) => createHash(algorithm).update(String(at))

const buildInfo = { method: 'PUT', path: () => `${API}/build-info` } as const
const bill = {
  method: 'POST',
  path: () => `${API}/repositories/costly-npm/version/sboms?package=left&version=1.0.0`,
} as const
const lockFile = (format: string, file: string) =>
  ({
    method: 'POST',
    path: (copy: number) => `${API}/repositories/costly-${format}/lock-files?name=shop-${copy}&file=${file}`,
  }) as const
const advisories = { method: 'POST', path: (copy: number) => `${API}/advisory-sources/own-${copy}/files` } as const
const CYCLONEDX = '{"bomFormat":"CycloneDX","specVersion":"1.5","components":'

export function packageLock(packages: number): string {
  const entryOf = (at: number) => ({
    version: `1.${at}.0`,
    resolved: `https://registry.example/package-${at}/-/package-${at}-1.${at}.0.tgz`,
    integrity: `sha512-${hashOf('sha512', at).digest('base64')}`,
    license: 'MIT',
    dependencies: Object.fromEntries(many(4, (next) => [`package-${at + next + 1}`, '^1.0.0'])),
  })
  const entries = many(packages, (at) => [`node_modules/package-${at}`, entryOf(at)])
  return JSON.stringify({ lockfileVersion: 3, packages: Object.fromEntries(entries) }, undefined, 2)
}

export function cycloneDx(components: number): string {
  const componentOf = (at: number) => ({
    type: 'library',
    name: `package-${at}`,
    version: '1.0.0',
    purl: `pkg:npm/package-${at}@1.0.0`,
    hashes: [{ alg: 'SHA-256', content: hashOf('sha256', at).digest('hex') }],
    properties: many(12, (one) => ({ name: `scanner:location:${one}:path`, value: `/app/node_modules/package-${at}` })),
  })
  return `${CYCLONEDX}${JSON.stringify(many(components, componentOf))}}`
}

export const TEN_TIMES_LOCK_FILE: CostlyRequest = {
  what: 'a package-lock.json with 20,000 packages',
  ...lockFile('npm', 'package-lock.json'),
  body: () => packageLock(20_000),
  status: 201,
  says: /"versions":20000/,
}

export const TEN_TIMES_SBOM: CostlyRequest = {
  what: 'a bill with 25,000 components',
  ...bill,
  body: () => cycloneDx(25_000),
  status: 201,
  says: /cyclonedx/,
}

export const COSTLY_REQUESTS: readonly CostlyRequest[] = [
  TEN_TIMES_LOCK_FILE,
  TEN_TIMES_SBOM,
  {
    what: 'a uv.lock with 3,000 packages and 60,000 wheels',
    ...lockFile('pypi', 'uv.lock'),
    body: () => {
      const wheel = (at: number) =>
        `{ url = "https://registry.example/p-1.0-cp3${at}-any.whl", hash = "sha256:${hashOf('sha256', at).digest('hex')}", size = 1 }`
      const wheels = many(20, wheel).join(',\n')
      return `version = 1\n${many(3000, (at) => `[[package]]\nname = "p${at}"\nversion = "1.0"\nwheels = [${wheels}]\n`).join('')}`
    },
    status: 201,
    says: /"versions":3000/,
  },
  {
    what: 'a REST body of 1 MiB of empty names',
    method: 'POST',
    path: () => `${API}/repositories`,
    body: () => `{"key":"a","format":"npm","members":[${filled('"",', MIB)}""]}`,
    status: 413,
    says: /more than 104,857 values/,
  },
  {
    what: 'a REST body with 100,000 wrong entries',
    method: 'POST',
    path: () => `${API}/repositories/costly-npm/ready`,
    body: () => `{"items":[${'1,'.repeat(100_000)}1]}`,
    status: 400,
    says: /items: Too big/,
  },
  {
    what: 'build-info with 500,000 wrong modules',
    ...buildInfo,
    body: () => `{"name":"a","number":"1","modules":[${filled('1,', MIB)}1]}`,
    status: 400,
    says: /modules\.0: /,
  },
  {
    what: 'build-info of 32 MiB of numbers',
    ...buildInfo,
    body: () => `{"name":"a","number":"1","modules":[${filled('1,', 32 * MIB)}1]}`,
    status: 413,
    says: /more than 2,000,000 values/,
  },
  {
    what: 'a bill with 1.9 million wrong components',
    ...bill,
    body: () => `${CYCLONEDX}[${'1,'.repeat(1_900_000)}1]}`,
    status: 400,
    says: /neither CycloneDX nor SPDX/,
  },
  {
    what: 'a bill of 900,000 objects with a key of their own',
    ...bill,
    body: () => `${CYCLONEDX}[${many(900_000, (at) => `{"k${at}":1}`).join()}]}`,
    status: 400,
    says: /neither CycloneDX nor SPDX/,
  },
  {
    what: 'a package-lock.json of 32 MiB of empty objects',
    ...lockFile('npm', 'package-lock.json'),
    body: () => `{"a":[${filled('{},', 32 * MIB)}1]}`,
    status: 413,
    says: /more than 2,000,000 values/,
  },
  {
    what: 'a package-lock.json that is 50,000 levels deep',
    ...lockFile('npm', 'package-lock.json'),
    body: () => `${'{"dependencies":'.repeat(50_000)}1${'}'.repeat(50_000)}`,
    status: 413,
    says: /more than 1,000 levels/,
  },
  {
    what: 'a yarn.lock with one line of 100 kB',
    ...lockFile('npm', 'yarn.lock'),
    body: () => `# yarn lockfile v1\n${'a'.repeat(100_000)}`,
    status: 413,
    says: /Line 2 of the lock file has more than 65536 characters/,
  },
  {
    what: 'a yarn.lock with 500 lines of 60 kB',
    ...lockFile('npm', 'yarn.lock'),
    body: () => `# yarn lockfile v1\n${`${'a'.repeat(60_000)}\n`.repeat(500)}`,
    status: 400,
    says: /No version of a package was found/,
  },
  {
    what: 'a requirements.txt of 32 MiB of line ends',
    ...lockFile('pypi', 'requirements.txt'),
    body: () => filled('\n', 32 * MIB),
    status: 413,
    says: /more than 1,500,000 lines/,
  },
  {
    what: 'a requirements.txt with 100 lines of comment signs',
    ...lockFile('pypi', 'requirements.txt'),
    body: () => `a==1\n${`${' #'.repeat(30_000)}\u2028\n`.repeat(100)}`,
    status: 201,
    says: /"versions":1,/,
  },
  {
    what: 'a requirements.txt with 100,000 hashes of one version',
    ...lockFile('pypi', 'requirements.txt'),
    body: () => many(100_000, (at) => `a==1 --hash=sha256:${at}\n`).join(''),
    status: 201,
    says: /"versions":1,/,
  },
  {
    what: 'a poetry.lock in which 10,000 packages name one list of 10,000 files',
    ...lockFile('pypi', 'poetry.lock'),
    body: () =>
      `${'[[package]]\nname="a"\nversion="1"\n'.repeat(10_000)}[metadata.files]\na=[\n${'{file="a"},\n'.repeat(10_000)}]`,
    status: 413,
    says: /more than 250,000 files/,
  },
  {
    what: 'an OSV list of a million numbers',
    ...advisories,
    body: () => `[${'1,'.repeat(1_000_000)}1]`,
    status: 413,
    says: /more than 1,000 entries that cannot be read/,
  },
  {
    what: 'an import plan with 15,000 keys',
    method: 'POST',
    path: (copy) => `${API}/imports/old-${copy}/apply`,
    body: () => JSON.stringify({ plan: many(15_000, (at) => `k${at}: 1\n`).join('') }),
    status: 400,
    says: /The plan is wrong at /,
  },
  ...COSTLY_PACKAGES,
]

/** Returns the status and the beginning of the answer. */
export async function sendCostly(
  { method, path, type = 'application/json' }: CostlyRequest,
  body: string | Buffer,
  { url, authorization, copy }: { url: string; authorization: string; copy: number },
): Promise<{ status: number; said: string }> {
  const reply = await fetch(url + path(copy), { method, body, headers: { authorization, 'content-type': type } })
  return { status: reply.status, said: (await reply.text()).slice(0, 2000) }
}
