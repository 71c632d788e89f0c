// @ts-check

/** @type {import('./cairn-plugin.js').Manifest} */
export const manifest = {
  name: 'held-ticket',
  version: '1.0.0',
  description: 'Opens an issue at GitHub, Gitea or Forgejo for each quarantined version, and closes it after the review',
  events: ['version.held', 'version.released', 'version.rejected'],
  may: ['store'],
  settings: {
    issues: { type: 'url', about: 'Such as https://git.example/api/v1/repos/acme/reviews/issues' },
    token: { type: 'secret', about: 'A token that may write issues there' },
  },
}

/** @type {import('./cairn-plugin.js').OnEvent} */
export async function onEvent({ type, data }, host) {
  const version = `${data.package} ${data.version} in ${data.repository}`
  // The store keeps a repeated event from opening a second issue.
  const key = version.slice(-256)
  const number = await host.store.get(key)
  if (type === 'version.held' && number === undefined) {
    // The reason may quote the package, so it is indented as code, where it mentions and links nobody.
    const body = `${version} waits for a review.\n\n${String(data.reason).replace(/^/gm, '    ')}`
    const issue = await send(host, 'POST', '', { title: `Review ${version}`.slice(0, 250), body })
    await host.store.set(key, issue.number)
    console.log(`Opened issue ${issue.number} for ${version}`)
  } else if (type !== 'version.held' && number !== undefined) {
    await send(host, 'PATCH', `/${number}`, { state: 'closed' })
    await host.store.delete(key)
  }
}

/**
 * Throws if the tracker fails, so that the event is repeated.
 * @param {import('./cairn-plugin.js').Host} host
 * @param {string} method
 * @param {string} path
 * @param {object} fields
 */
async function send(host, method, path, fields) {
  const reply = await host.fetch(host.settings.issues.replace(/\/$/, '') + path, {
    method,
    headers: { authorization: `Bearer ${host.secret('token')}`, 'content-type': 'application/json' },
    body: JSON.stringify(fields),
  })
  // An issue that somebody deleted need not be closed.
  if (method === 'PATCH' && [404, 410].includes(reply.status)) return {}
  if (!reply.ok) throw new Error(`The tracker answered ${reply.status}`)
  return reply.json()
}
