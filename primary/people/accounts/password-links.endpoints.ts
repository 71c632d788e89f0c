/** Links with which users choose their own password, so that no administrator has to know it. */
import { z } from 'zod'
import { PASSWORD_LINK } from '../../../admin/password-link.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import type { PrimaryAccounts } from './accounts.js'
import { LONGEST_LINK_DAYS } from './password-links.js'

const link = z.object({ username: z.string(), email: z.string(), url: z.string(), expires_at: z.string() })

export function passwordLinkEndpoints({ accounts }: { accounts: PrimaryAccounts }) {
  const links = accounts.passwordLinks
  return [
    endpoint({
      name: 'password_links.create',
      method: 'POST',
      path: `${API}/password-links`,
      summary: 'Creates links with which users choose a password. Each works once',
      access: 'administrator',
      body: z.strictObject({
        username: z
          .string()
          .max(63)
          .optional()
          .meta({ description: 'Default: all imported people without a password' }),
        days: z.int().min(1).max(LONGEST_LINK_DAYS).default(7),
      }),
      reply: z.object({ items: z.array(link) }),
      handle: async ({ body: { username, days }, request, note }) => {
        const made = username === undefined ? await links.createForImported(days) : [await links.create(username, days)]
        note.users = username ?? `${made.length} imported users`
        const items = made.map(({ user, ticket, expiresAt }) => ({
          username: user.name,
          email: user.email,
          url: `${request.origin}${PASSWORD_LINK}?ticket=${encodeURIComponent(ticket)}`,
          expires_at: expiresAt,
        }))
        return { items }
      },
    }),
  ]
}
