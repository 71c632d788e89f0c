/** Works out how clients reach a single repository after the switch, at the URL under which it was imported. */

import type { Format } from '../../../protocol/format/format.js'
import { aliasedFormatName } from '../../../protocol/format/own-name.js'
import { addressOf } from '../../../protocol/registry/serving/url-forms.js'
import type { SourceSettings } from '../source.js'

interface OldAddress extends Pick<SourceSettings, 'hosts' | 'formerNames'> {
  /** A sentence for the plan. */
  note?: string
}

/** The root of a host, or a folder in it that belongs to the format's protocol. */
const AT_ROOT = /^\/(?:(?:v3|simple|index|dists\/[^/]+)\/)?$/

export function oldAddress({ host, pathname }: URL, format: Format): OldAddress {
  // Clients of a registry that is the root of its host, as those for images are, name no repository.
  if (format.root !== undefined) return ['/', `/${format.root}/`].includes(pathname) ? { hosts: ['*'] } : {}
  if (AT_ROOT.test(pathname))
    return {
      hosts: [host],
      note: `It takes the root of ${host}. Remove hosts from the plan if Cairn serves other repositories under that name`,
    }
  const known = addressOf(pathname, {
    isFormat: (name) => name === format.name,
    aliased: (name) => aliasedFormatName([format], name),
    rootOf: () => undefined,
    isKey: () => false,
  })
  if (known?.key && AT_ROOT.test(pathname.slice(known.root.length))) return { formerNames: [known.key] }
  return {
    note: `Cairn does not answer at ${pathname}, so change its clients to /repository/KEY/, or let a proxy rewrite the path`,
  }
}
