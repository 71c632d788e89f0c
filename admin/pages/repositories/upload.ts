/** Uploads files to a repository without the client of their ecosystem. */
import type { z } from 'zod'
import { guideShape, publishedShape, repositoryShape } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { address } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'

type UploadGuide = NonNullable<z.output<typeof guideShape>['upload']>
type Published = z.output<typeof publishedShape>['published']

const FIELD = 'field-'

const upload: AdminPage = {
  path: '/browse/{repository}/upload',
  tab: 'upload',
  show: async (context) => {
    const key = context.params.repository ?? ''
    const repository = await context.rest.get(api`/repositories/${key}`, repositoryShape)
    const guide = await context.rest.get(api`/repositories/${key}/guide`, guideShape)
    return {
      title: `Upload to ${key}`,
      content: html`${guide.upload ? uploadForm(key, guide.upload, context) : noUpload(repository, context)}`,
    }
  },
  handlers: {
    upload: async ({ rest, form, params, file }) => {
      const key = params.repository ?? ''
      if (!file || file.name === '') throw new RegistryError('invalid', 'Choose a file')
      const fields = [...form].flatMap(([name, value]): [string, string][] =>
        name.startsWith(FIELD) ? [[name.slice(FIELD.length), name === `${FIELD}path` ? asFolder(value) : value]] : [],
      )
      const path = api`/repositories/${key}/upload/${file.name}`
      const { published } = publishedShape.parse(await rest.upload(path, Object.fromEntries(fields), file.content))
      return { title: 'Published', show: publishedPage(key, published) }
    },
  },
  transfers: {
    begin: ({ params }) => ({ method: 'POST', path: api`/repositories/${params.repository ?? ''}/uploads` }),
    progress: (transfer) => ({ method: 'GET', path: uploadPath(transfer) }),
    append: (transfer) => ({
      method: 'PATCH',
      path: uploadPath(transfer),
      query: { offset: transfer.query.get('offset') ?? '' },
    }),
    cancel: (transfer) => ({ method: 'DELETE', path: uploadPath(transfer) }),
    publish: (transfer) => ({ method: 'POST', path: `${uploadPath(transfer)}/publish` }),
  },
}

export const uploadPages: readonly AdminPage[] = [upload]

function uploadPath({ params, query }: { params: Record<string, string>; query: URLSearchParams }): string {
  return api`/repositories/${params.repository ?? ''}/uploads/${query.get('id') ?? ''}`
}

function uploadForm(key: string, { endings, fields }: UploadGuide, { forms, query }: PageContext): Html {
  const accepted = endings.length === 0 ? 'Any file' : endings.join(', ')
  const data = { upload: 'yes', endings: endings.join(' '), browse: address.repository(key) }
  return html`${forms.fileForm(
    'upload',
    data,
    (
      builder,
    ) => html`${fields.length > 0 && html`<div class="fields">${fields.map((one) => uploadField(builder, one, key, query))}</div>`}
<div class="drop"><label for="file">Choose files, or drop them here</label>
<input type="file" id="file" name="file" required accept="${endings.map(lastEnding).join(',')}" aria-describedby="accepted">
<small id="accepted">${accepted}</small></div>
<button class="main">Upload</button>`,
  )}
<ul id="uploads" class="uploads" aria-label="Uploads" hidden></ul>
<template id="upload-row"><li><strong class="name"></strong><span><button type="button" class="again" hidden>Try again</button> <button type="button" class="cancel">Cancel</button></span><small aria-hidden="true"></small><progress></progress><span class="state" role="status"></span></li></template>
<p class="note">Files are checked and published as by their own client. <a href="${address.repository(key)}/connect">Connect a client</a></p>`
}

/** A folder's page links here with its path. */
function uploadField(
  builder: FieldBuilder,
  { name, label, hint }: UploadGuide['fields'][number],
  key: string,
  query: URLSearchParams,
): Html {
  if (name !== 'path') return builder.text(FIELD + name, label, { hint })
  return builder.choose(FIELD + name, label, 'folder', {
    of: key,
    hint: 'Such as docs/2026. Empty: the top',
    value: query.get('path') ?? '',
  })
}

/** REST takes a path without a trailing slash as the name of the file, which nobody means when typing into the field "Folder". */
function asFolder(path: string): string {
  return path.trim().replace(/[^/]$/, '$&/')
}

/** Browsers know only the part after the last dot. */
function lastEnding(ending: string): string {
  return ending.slice(ending.lastIndexOf('.'))
}

function noUpload(
  { key, repo_type, publish_to }: z.output<typeof repositoryShape>,
  { publishes }: PageContext,
): Content {
  const reason =
    repo_type !== 'local' && !publish_to
      ? `Nothing is published to ${key}: it gets its packages from ${repo_type === 'remote' ? 'another registry' : 'its members'}.`
      : publishes(key)
        ? 'Packages of this format are published with their own client.'
        : `You may not publish to ${key}. Its administrators can change that.`
  return html`<p class="empty">${reason} <a href="${address.repository(key)}/connect">Connect a client</a></p>`
}

/** Files without versions are shown in the tree of files. */
function addressOf(key: string, { package: name, version }: Published[number]): string {
  return version === '' ? address.files(key, name) : address.package(key, name, version)
}

function publishedPage(key: string, published: Published): Html {
  return html`<h1>Published</h1>
<ul>${published.map((one) => html`<li><a href="${addressOf(key, one)}">${one.package} ${one.version}</a></li>`)}</ul>
<p class="actions"><a class="way main" href="${address.repository(key)}/connect">Install it</a> <a class="way" href="${address.repository(key)}/upload">Upload another file</a></p>`
}
