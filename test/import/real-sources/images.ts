/** An image with cosign's signatures in both of its schemes and an attachment from oras, and a signed chart as an OCI artifact. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { built } from '../../clients/client.js'
import type { SigstoreServices } from '../../releases/signature-services.js'
import { chart } from '../../support/chart.js'
import { writeLayout } from '../../support/oci-layout.js'
import { HELM, type RegistryLogin } from './clients.js'
import { SIGNER, type Workshop } from './workshop.js'

export const [COSIGN, CRANE, ORAS] = [built('cosign'), built('crane'), built('oras')]

export interface SignedImage {
  /** Checks the signatures and the attachment, and attaches another file. */
  check(login: RegistryLogin): Promise<void>
}

/** cosign uses no transparency log, and every service that it might ask is the one on loopback. */
export async function publishSignedImage(
  shop: Workshop,
  sigstore: SigstoreServices,
  to: RegistryLogin,
): Promise<SignedImage> {
  const files = {
    'root.json': JSON.stringify(sigstore.trustRoot),
    'none.json': JSON.stringify({ mediaType: sigstore.signingConfig.mediaType, rekorTlogConfig: {}, tsaConfig: {} }),
    'notes.txt': 'notes',
    'sail/Chart.yaml': 'apiVersion: v2\nname: sail\nversion: 1.0.0\n',
  }
  const { home, run } = await shop.machine(files, { COSIGN_PASSWORD: '', TUF_MIRROR: sigstore.url })
  const place = to.url.replace('http://', '')
  const image = `${place}/app:1.0`
  const logIn = ({ url, user, token }: RegistryLogin) =>
    run(CRANE, `auth login ${new URL(url).host} -u ${user} -p ${token}`)
  const attach = (type: string) => run(ORAS, `attach --plain-http --artifact-type text/${type} ${image} notes.txt`)
  const oldScheme = `--new-bundle-format=false --rekor-url ${sigstore.url}`
  await writeLayout(join(home, 'image'), chart({ name: 'layer', version: '1.0.0' }))
  await logIn(to)
  await run(CRANE, `push image ${image}`)
  await run(COSIGN, 'generate-key-pair')
  for (const how of ['--signing-config none.json', `${oldScheme} --use-signing-config=false --tlog-upload=false`])
    await run(COSIGN, `sign --yes --trusted-root root.json --key cosign.key ${how} ${image}`)
  await attach('before')
  await run(HELM, `package sail --sign --key ${SIGNER} --keyring ${shop.keys}/secret.gpg`)
  await run(HELM, `push sail-1.0.0.tgz oci://${place} --plain-http`)
  return {
    async check(login) {
      await logIn(login)
      for (const how of ['--new-bundle-format=true', oldScheme])
        await run(COSIGN, `verify --trusted-root root.json --key cosign.pub --insecure-ignore-tlog ${how} ${image}`)
      await attach('after')
      const referrers = await run(ORAS, `discover --plain-http ${image}`)
      for (const type of [/text\/before/, /text\/after/, /sigstore\.bundle/]) assert.match(referrers, type)
      await run(HELM, `pull oci://${place}/sail --plain-http -d tmp --verify --keyring ${shop.keys}/public.gpg`)
    },
  }
}
