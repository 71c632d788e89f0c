/** A key that the real gpg makes and signs with, as the maintainers of an upstream do. */
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { program, succeeds } from '../clients/client.js'

export const GPG = program('gpg')

export interface GpgKey {
  /** In ASCII armour. */
  publicKey: string
  sign(text: string, how: '--clearsign' | '--detach-sign'): Promise<string>
  /** Ends the agent that gpg has started. */
  close(): Promise<void>
}

/** The key is an RSA key, since Debian's rpm knows no other kind. */
export async function gpgKey(below: string): Promise<GpgKey> {
  const home = await mkdtemp(join(below, 'g'))
  const options = { cwd: home, home, variables: { GNUPGHOME: home } }
  const gpg = (...args: string[]) => succeeds(GPG, ['--batch', '--yes', '--armor', ...args], options)
  await gpg('--passphrase', '', '--quick-generate-key', 'Vendor <vendor@example.test>', 'rsa2048', 'sign', 'never')
  return {
    publicKey: await gpg('--export'),
    async sign(text, how) {
      await writeFile(join(home, 'text'), text)
      await gpg('--output', 'signed', how, 'text')
      return readFile(join(home, 'signed'), 'utf8')
    },
    close: async () => void (await succeeds(program('gpgconf'), ['--kill', 'all'], options)),
  }
}
