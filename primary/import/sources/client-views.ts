/** How each kind of source looks to its clients: where its repositories are, and how it tells what a user may do. For `cairn import verify`. */

import type { ImportPlan, PlannedRepository } from '../plan.js'
import { ProductFormats } from './known-formats.js'

type NamedRepository = Pick<PlannedRepository, 'from' | 'format' | 'type'>

/** All addresses are relative to that of the source. */
export interface ClientView {
  /** The addresses of a repository, first the one that clients are configured with. None: clients do not reach it directly. */
  roots(repository: NamedRepository): string[]
  /** An address that answers wrong credentials with 401, or with a text that does not match `proof`. */
  login: { address: string; proof?: RegExp }
  /** Only as a password is a token valid for all formats. */
  takesTokensAsPasswords?: true
  /** Default: the product is not known to refuse any upload reliably, so none is sent. */
  publishing?: PublishProbe
  /** Paths below a repository's address that are about the product or the session, and not about packages. */
  ownPaths?: RegExp
  /** The product can be listed at its address as well as in its folder. */
  listsItself?: true
  /** What the product serves without listing it. */
  unlisted?: string
  /** The path that clients have requested, for a product that logs only a part of it. */
  requested?(logged: string): string
}

/** An empty PUT that the product cannot store, and that it examines only after it has checked the right to publish. */
interface PublishProbe {
  /** `root`: the repository's first address. */
  address(repository: NamedRepository, root: string, packageName: string): string
  /** The answer is the same for all packages of a repository. */
  isForRepository?: true
}

const OCI: Omit<ClientView, 'roots'> = {
  login: { address: '/v2/' },
  // No bytes have this digest.
  publishing: { address: (_, root, name) => `${root}${name}/manifests/sha256:${'0'.repeat(64)}` },
  ownPaths: /^\/v2\/(?:_?token|auth)?$/,
}

const VIEWS: Readonly<Record<string, (url: URL, formats: ProductFormats) => ClientView>> = {
  nexus: () => ({
    roots: ({ from }) => [`repository/${encodeURIComponent(from)}/`],
    login: { address: 'service/rest/v1/repositories' },
  }),
  artifactory({ pathname }, formats) {
    const top = pathname.endsWith('/artifactory/') ? pathname : `${pathname}artifactory/`
    return {
      roots: ({ from, format }) => formats.artifactoryRoots(format, from).map((root) => top + root),
      login: { address: `${top}api/system/version` },
      requested: (logged) => (logged.startsWith(top) || logged.startsWith('/v2/') ? logged : top + logged.slice(1)),
    }
  },
  harbor: () => ({ ...OCI, roots: ({ from }) => [`/v2/${from}/`] }),
  gitea(_, formats) {
    const ownerOf = ({ from }: NamedRepository) => encodeURIComponent(from.slice(0, from.lastIndexOf('-')))
    const typeOf = ({ format }: NamedRepository) => formats.of(format).gitea?.type ?? format
    return {
      roots: (one) => [
        one.format === 'oci' ? `/v2/${ownerOf(one).toLowerCase()}/` : `api/packages/${ownerOf(one)}/${typeOf(one)}/`,
      ],
      login: { address: 'api/v1/user' },
      takesTokensAsPasswords: true,
      unlisted: 'the other spellings that it accepts, such as image tags with capital letters',
      // One right covers all packages of an owner, and a star is not allowed in a name.
      publishing: { address: (one) => `api/packages/${ownerOf(one)}/generic/*/1/*`, isForRepository: true },
    }
  },
  verdaccio: () => ({
    roots: ({ from }) => (from === 'verdaccio' ? ['./'] : []),
    login: { address: '-/whoami', proof: /"username"\s*:\s*"/ },
    listsItself: true,
    unlisted: 'every package of its storage at its address',
    publishing: { address: (_, root, name) => root + encodeURIComponent(name).replace('%40', '@') },
    ownPaths: /^\/(?:$|favicon\.ico$|-\/(?!package\/|v1\/search))/,
  }),
  oci: ({ pathname }) => ({
    ...OCI,
    unlisted: 'images without a tag',
    roots: () => [pathname.replace(/^\/(?:v2\/)?/, '/v2/')],
  }),
}

/** `url`: the address at which clients reach the source. */
export async function clientViewOf(plan: ImportPlan, url: URL): Promise<ClientView> {
  const own = Object.hasOwn(VIEWS, plan.source.kind)
    ? VIEWS[plan.source.kind]?.(url, await ProductFormats.load())
    : undefined
  // Any other registry is one repository. Its address may have been given with a part of the protocol.
  const root = url.pathname.replace(/(?<=\/)(?:simple|index\.json|dists\/[^/]+)\/$/, '')
  const isSingle = plan.repositories.filter(({ skip }) => !skip).length === 1
  return own ?? { roots: () => (isSingle ? [root] : []), login: { address: './' } }
}
