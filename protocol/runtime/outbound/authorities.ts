/**
 * The certificate authorities that this machine trusts: Node's own, those that variables name, and those of the operating system. A source
 * that cannot be read adds nothing.
 */
import { readdir, readFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { getCACertificates, rootCertificates } from 'node:tls'
import type { Variables } from './proxy.js'

/** Each is in PEM form. The list is meant for the option `ca`, which replaces Node's own authorities. */
export async function trustedAuthorities(variables: Variables): Promise<string[]> {
  const { NODE_EXTRA_CA_CERTS, SSL_CERT_FILE, SSL_CERT_DIR = '' } = variables
  const inFolders = await Promise.all(SSL_CERT_DIR.split(delimiter).filter(Boolean).map(filesIn))
  const named = await certificatesInFiles([NODE_EXTRA_CA_CERTS, SSL_CERT_FILE, ...inFolders.flat()])
  return [...new Set([...rootCertificates, ...named, ...getCACertificates('system')].map((pem) => pem.trim()))]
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
