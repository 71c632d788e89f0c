/** Plans and runs imports from other registries. Credentials can be written but never read. */
import { z } from 'zod'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { API } from '../../protocol/rest/api/reads.js'
import {
  differenceName,
  importList,
  importReport,
  importShape,
  importSummary,
  publishedSince,
} from '../../protocol/rest/shapes/imports.js'
import { pageQuery } from '../../protocol/rest/shapes/page.js'
import { credentialOf, upstreamAuth } from '../packages/repositories/repositories.endpoints.js'
import { planInput, roundOptions } from './job-inputs.js'
import type { LoadImports } from './open.js'

const PATH = `${API}/imports` as const
const ONE = `${PATH}/{name}` as const

const auth = upstreamAuth
  .unwrap()
  .optional()
  .meta({ description: 'For the source. Default: the one that was given before' })

export function importEndpoints({ imports }: { imports: LoadImports }) {
  const access = 'administrator'
  return [
    endpoint({
      name: 'imports.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists imports',
      access,
      reply: importList,
      handle: async () => ({ items: await (await imports()).list(), kinds: (await imports()).kinds }),
    }),
    endpoint({
      name: 'imports.plan',
      method: 'POST',
      path: PATH,
      summary: 'Starts a job that reads a source and writes the plan of an import. It changes no repository',
      access,
      body: planInput.extend({ auth }),
      reply: importSummary,
      status: 201,
      handle: async ({ body: { auth: given, ...input }, principal, note }) => {
        await (await imports()).plan(input, given && credentialOf(given), principal.name)
        note.name = input.name
        return (await imports()).summary(input.name)
      },
    }),
    endpoint({
      name: 'imports.get',
      method: 'GET',
      path: ONE,
      summary: 'Returns an import with its plan, and counts the files of each repository',
      access,
      reply: importShape,
      handle: async ({ params }) => (await imports()).status(params.name),
    }),
    endpoint({
      name: 'imports.progress',
      method: 'GET',
      path: `${ONE}/progress`,
      summary: 'Returns the state of an import and its remaining time. It counts nothing, so it may be polled',
      access,
      reply: importSummary,
      handle: async ({ params }) => (await imports()).summary(params.name),
    }),
    endpoint({
      name: 'imports.apply',
      method: 'POST',
      path: `${ONE}/apply`,
      summary: 'Makes the repositories of a plan and starts a round. Can be repeated',
      access,
      body: z.strictObject({
        plan: z.string().min(1).optional().meta({ description: 'YAML. Default: the plan that the import has' }),
        auth,
        secrets: z
          .record(
            z.string().max(63),
            z
              .string()
              .max(8192)
              .regex(/^\P{Cc}*$/u),
          )
          .optional()
          .meta({
            description: 'Passwords or tokens of upstreams, by the key of the remote repository',
          }),
      }),
      reply: importSummary,
      handle: async ({ params: { name }, body: { plan, auth: given, secrets }, principal }) => {
        await (await imports()).apply(name, { plan, secrets, credential: given && credentialOf(given) }, principal.name)
        return (await imports()).summary(name)
      },
    }),
    endpoint({
      name: 'imports.round',
      method: 'POST',
      path: `${ONE}/rounds`,
      summary: 'Starts a round, which copies what has changed at the source',
      access,
      body: roundOptions,
      reply: importSummary,
      status: 201,
      handle: async ({ params: { name }, body, principal }) => {
        await (await imports()).round(name, body, principal.name)
        return (await imports()).summary(name)
      },
    }),
    endpoint({
      name: 'imports.accept',
      method: 'POST',
      path: `${ONE}/accept`,
      summary: 'Accepts differences from the source by name, so that the last round can succeed',
      access,
      body: z.strictObject({
        names: z.array(differenceName).min(1).max(1000),
        undo: z.boolean().default(false).meta({ description: 'Take the names out of the plan again' }),
      }),
      reply: importShape,
      handle: async ({ params, body: { names, undo }, note }) => {
        await (await imports()).accept(params.name, names, undo)
        note[undo ? 'no_longer_accepted' : 'accepted'] = names.join(', ').slice(0, 2000)
        return (await imports()).status(params.name)
      },
    }),
    endpoint({
      name: 'imports.secrets',
      method: 'POST',
      path: `${ONE}/secrets`,
      summary: 'Gives the accounts that an import has created their old password hashes and tokens',
      access,
      body: z.strictObject({
        file: z.string().meta({ description: 'htpasswd, or CSV as `cairn import secrets --help` says' }),
        prune: z.boolean().optional().meta({ description: 'Revokes the imported tokens that the file lacks' }),
      }),
      reply: z.object({
        passwords: z.number(),
        tokens: z.number(),
        unchanged: z.number(),
        notes: z.array(z.string()),
        revoked: z.number(),
      }),
      handle: async ({ params, body, principal, note }) => {
        const summary = await (await imports()).secrets(params.name, body, principal.name)
        Object.assign(note, { passwords: summary.passwords, tokens: summary.tokens, revoked: summary.revoked })
        return summary
      },
    }),
    endpoint({
      name: 'imports.stop',
      method: 'POST',
      path: `${ONE}/stop`,
      summary: 'Stops an import. The next round goes on where it stopped',
      access,
      reply: 'empty',
      handle: async ({ params }) => (await imports()).stop(params.name),
    }),
    endpoint({
      name: 'imports.report',
      method: 'GET',
      path: `${ONE}/report`,
      summary: 'Lists the repositories and files that differ from the source, and the files that were marked',
      access,
      query: pageQuery,
      reply: importReport,
      handle: async ({ params, query }) => (await imports()).report(params.name, query),
    }),
    endpoint({
      name: 'imports.published_since',
      method: 'GET',
      path: `${ONE}/published-since`,
      summary: 'Lists the files that were published here since the import began, which the source lacks',
      access,
      query: pageQuery,
      reply: publishedSince,
      handle: async ({ params, query }) => (await imports()).publishedSince(params.name, query),
    }),
    endpoint({
      name: 'imports.delete',
      method: 'DELETE',
      path: ONE,
      summary: "Forgets an import with its journal and the source's credentials. What was imported stays",
      access,
      reply: 'empty',
      handle: async ({ params }) => (await imports()).remove(params.name),
    }),
  ]
}
