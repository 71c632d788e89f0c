/**
 * The certificate authorities that this machine trusts: Node's own, those that variables name, and those of the operating system. Node can
 * list the last since 22.15; for older versions they are read here. A source that cannot be read adds nothing.
 */
import { execFile } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import tls from 'node:tls'
import type { Variables } from './proxy.js'
import { WINDOWS_STORES, windowsAuthorities } from './windows-store.js'

/** Runs a program of the system, and returns its output, or undefined if it fails. */
export type SystemProgram = (program: string, args: string[]) => Promise<string | undefined>

/** Debian and Alpine, Red Hat, SUSE, and the BSDs. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const SECURITY = '/usr/bin/security'

/** Each is in PEM form. The list is meant for the option `ca`, which replaces Node's own authorities. */
export async function trustedAuthorities(variables: Variables, platform: NodeJS.Platform): Promise<string[]> {
  const { NODE_EXTRA_CA_CERTS, SSL_CERT_FILE, SSL_CERT_DIR = '' } = variables
  const inFolders = await Promise.all(SSL_CERT_DIR.split(delimiter).filter(Boolean).map(filesIn))
  const named = await certificatesInFiles([NODE_EXTRA_CA_CERTS, SSL_CERT_FILE, ...inFolders.flat()])
  const { getCACertificates } = tls as { getCACertificates?: (type: 'system') => string[] }
  const system = getCACertificates?.('system') ?? (await systemAuthorities(variables, platform, run))
  return [...new Set([...tls.rootCertificates, ...named, ...system].map((pem) => pem.trim()))]
}

export async function systemAuthorities(
  { SystemRoot = 'C:\\Windows' }: Variables,
  platform: NodeJS.Platform,
  output: SystemProgram,
): Promise<string[]> {
  if (platform === 'darwin') return keychainAuthorities(output)
  if (platform !== 'win32') return certificatesInFiles(BUNDLES)
  const listings = WINDOWS_STORES.map((key) => output(`${SystemRoot}\\System32\\reg.exe`, ['query', key, '/s']))
  return windowsAuthorities((await Promise.all(listings)).join('\n'))
}

/** A keychain also holds certificates that nobody trusts, so macOS is asked about each authority, as Go did before it called the system's library. */
async function keychainAuthorities(output: SystemProgram): Promise<string[]> {
  const find = (...keychain: string[]) => output(SECURITY, ['find-certificate', '-a', '-p', ...keychain])
  const found = await Promise.all([find(), find('/Library/Keychains/System.keychain')])
  const candidates = [...new Set(certificatesIn(found.join('\n')))].filter(canIssue)
  const folder = await mkdtemp(join(tmpdir(), 'cairn-authorities-'))
  try {
    const verdicts = candidates.map(async (pem, index) => {
      const file = join(folder, `${index}.pem`)
      await writeFile(file, pem)
      return (await output(SECURITY, ['verify-cert', '-p', 'ssl', '-c', file, '-l', '-L'])) === undefined ? [] : [pem]
    })
    return (await Promise.all(verdicts)).flat()
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

function canIssue(pem: string): boolean {
  try {
    const { ca, subject, issuer } = new X509Certificate(pem)
    return ca || subject === issuer
  } catch {
    return false
  }
}

async function filesIn(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(() => [])).map((name) => join(folder, name))
}

async function certificatesInFiles(files: readonly (string | undefined)[]): Promise<string[]> {
  const found: string[] = []
  for (const file of files) if (file) found.push(...certificatesIn(await readFile(file, 'latin1').catch(() => '')))
  return found
}

function certificatesIn(text: string): string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g) ?? []
}

const run: SystemProgram = (program, args) =>
  new Promise((resolve) => {
    const limits = { timeout: 12_000, maxBuffer: 32 * 1024 * 1024, windowsHide: true }
    execFile(program, args, limits, (error, stdout) => resolve(error ? undefined : stdout))
  })
