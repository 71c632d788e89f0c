/** What an image has in place of a README: its newest tags, its platforms, and the layers of one platform. */

import { type Content, type Html, html } from '../../html.js'
import { numbers, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import type { PageContext } from '../page.js'
import type { OpenPackage } from './head.js'
import { layerCommands } from './image-configuration.js'
import { ignoreRefusal } from './refusal.js'
import { clipped, type PackageVersion } from './version.js'
import { newestTags } from './versions.js'

const MOST_LAYERS = 128

export async function imageSections(context: PageContext, open: OpenPackage): Promise<Html> {
  const image = open.part ?? open.version
  return html`${await newestTags(context, open.version)}
<section id="layers"><h2>Layers</h2>${platformLinks(open)}${await layers(context, image)}</section>`
}

/** Parts without a platform, such as attestations, are among the files. */
function platformLinks({ version, part, asked }: OpenPackage): Content {
  const page = address.package(version.repository, version.package, asked)
  const links = version.parts.flatMap(({ id, platforms: [platform], bytes: size }) =>
    platform === undefined
      ? []
      : html`<a href="${page}${asked ? '&' : '?'}${new URLSearchParams({ platform }).toString()}#layers"${id === part?.id && html` aria-current="true"`}>${platform}${size !== null && ` · ${bytes(size)}`}</a>`,
  )
  return links.length > 0 && html`<nav class="orders" aria-label="Platforms">${links}</nav>`
}

async function layers({ rest }: PageContext, image: PackageVersion): Promise<Html> {
  const commands = (await layerCommands(rest, image).catch(ignoreRefusal)) ?? []
  const all = image.facts.layers
  const rows = all.slice(0, MOST_LAYERS).map(({ digest, size }, i) => {
    const file = image.files.find(({ path, held }) => held && path.endsWith(digest))
    const command = commands[i]
    return row(
      command ? html`<code class="command">${clipped(command, 400)}</code>` : `Layer ${i + 1}`,
      bytes(size),
      file &&
        html`<span class="row-actions"><a href="${address.contents(image.repository, file.path)}" aria-label="Look inside layer ${i + 1}">Look inside</a></span>`,
    )
  })
  return html`${table([commands.length > 0 ? 'Made by' : 'Layer', numbers('Size'), ''], rows, 'The layers are not known here yet.')}${all.length > MOST_LAYERS && html`<p class="note">${all.length - MOST_LAYERS} more layers are among the files.</p>`}`
}
