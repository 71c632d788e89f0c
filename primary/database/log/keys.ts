/**
 * The primary's secrets on disk: the Ed25519 keys that sign the log and certificates (log/signing.ts), and the TLS key of the fleet
 * port. Join tokens pin both. The TLS certificate is renewed from the same key a year before it expires.
 *
 *     <dir>/log.pem   <dir>/log-<id>.pem   <dir>/tls.pem   <dir>/tls.crt     all mode 0600
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  webcrypto,
  X509Certificate,
} from 'node:crypto'
import { chmod, mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { rawPublicKey } from '../../../protocol/contract/trust/raw-key.js'

export interface PrimaryKeys {
  /** The first key of the log, 32 raw bytes. */
  logPublic: Uint8Array
  /** Name of the fleet, derived from that key: 16 characters at most. */
  fleet: string
  tls: { keyFile: string; certFile: string /** base64url SHA-256 of the SubjectPublicKeyInfo. */; pin: string }
}

const CERTIFICATE_DAYS = 3650
const RENEW_BEFORE_DAYS = 365

export async function loadKeys(dir: string, now: Date): Promise<PrimaryKeys> {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  await chmod(dir, 0o700)
  const log = await keyFile(join(dir, 'log.pem'), () => generateKeyPairSync('ed25519').privateKey)
  const tls = await keyFile(join(dir, 'tls.pem'), () => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey)
  const logPublic = rawPublicKey(createPublicKey(log))
  const fleet = fleetOf(logPublic)
  const certFile = join(dir, 'tls.crt')
  await certificate(certFile, tls, fleet, now)
  const spki = createPublicKey(tls).export({ type: 'spki', format: 'der' })
  return {
    logPublic,
    fleet,
    tls: { keyFile: join(dir, 'tls.pem'), certFile, pin: createHash('sha256').update(spki).digest('base64url') },
  }
}

/** The fleet whose keys are in a folder. undefined: the folder has none. */
export async function fleetIn(dir: string): Promise<string | undefined> {
  const pem = await readFile(join(dir, 'log.pem'), 'utf8').catch(() => undefined)
  return pem === undefined ? undefined : fleetOf(rawPublicKey(createPublicKey(pem)))
}

/** The name of the fleet whose log begins with this key. `logPublic`: 32 raw bytes. */
export function fleetOf(logPublic: Uint8Array): string {
  return createHash('sha256')
    .update(logPublic)
    .digest('base64url')
    .replace(/[^A-Za-z0-9]/g, '')
    .slice(0, 16)
}

async function keyFile(path: string, make: () => KeyObject): Promise<KeyObject> {
  const pem = await readFile(path, 'utf8').catch(() => undefined)
  if (pem !== undefined) return createPrivateKey(pem)
  const key = make()
  await replaceFile(path, String(key.export({ type: 'pkcs8', format: 'pem' })))
  return key
}

async function certificate(path: string, key: KeyObject, fleet: string, now: Date): Promise<void> {
  const before = await readFile(path).catch(() => undefined)
  if (before && Date.parse(new X509Certificate(before).validTo) - now.getTime() > RENEW_BEFORE_DAYS * 86_400_000) return
  // @peculiar/x509 needs this for its dependency injection.
  await import('reflect-metadata')
  const x509 = await import('@peculiar/x509')
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' })
  const spki = createPublicKey(key).export({ type: 'spki', format: 'der' })
  const made = await x509.X509CertificateGenerator.createSelfSigned(
    {
      name: `CN=cairn-${fleet}`,
      notBefore: new Date(now.getTime() - 86_400_000),
      notAfter: new Date(now.getTime() + CERTIFICATE_DAYS * 86_400_000),
      signingAlgorithm: algorithm,
      keys: {
        privateKey: await webcrypto.subtle.importKey('pkcs8', pkcs8, algorithm, true, ['sign']),
        publicKey: await webcrypto.subtle.importKey('spki', spki, algorithm, true, ['verify']),
      },
    },
    webcrypto as Parameters<typeof x509.X509CertificateGenerator.createSelfSigned>[1],
  )
  await replaceFile(path, made.toString('pem'))
}

export async function replaceFile(path: string, text: string | Uint8Array): Promise<void> {
  await writeFile(`${path}.new`, text, { mode: 0o600, flush: true })
  await rename(`${path}.new`, path)
}
