/**
 * The code that runs inside the engine before a plugin does. It builds the `host` object from `send`, the only function that leads outside.
 * A plugin can change the built-ins that this code uses, so the host trusts nothing that it sends.
 */
export const GUEST = `(send) => {
  const { parse, stringify } = JSON
  const waiting = new Map()
  let plugin
  let lastId = 0

  const ask = (name, ...args) => new Promise((resolve, reject) => {
    const text = stringify({ id: ++lastId, name, args })
    waiting.set(lastId, { resolve, reject })
    send('ask', text)
  })
  const describe = (error) => {
    const place = /plugin\\.js:\\d+/.exec(error?.stack ?? '')
    return error instanceof Error ? String(error) + (place ? ' (line ' + place[0].slice(10) + ')' : '') : shown(error)
  }
  const shown = (value) => typeof value === 'object' ? value instanceof Error ? describe(value) : stringify(value) : String(value)
  const log = (...values) => send('log', values.map(shown).join(' '))
  globalThis.console = { log, info: log, warn: log, error: log, debug: log }

  const hostOf = ({ settings, secrets }) => ({
    settings,
    secret: (name) => Object.hasOwn(secrets, name) ? secrets[name] : undefined,
    fetch: async (url, options) => {
      const { status, headers, body } = await ask('fetch', url, options ?? {})
      return { status, headers, ok: status >= 200 && status < 300, text: async () => body, json: async () => parse(body) }
    },
    store: {
      get: async (key) => { const text = await ask('get', key); return text === undefined ? undefined : parse(text) },
      set: (key, value) => ask('set', key, stringify(value) ?? null),
      delete: (key) => ask('set', key, null),
    },
    files: {
      read: (path, options) => ask('read', path, options ?? {}),
      entries: (path, options) => ask('entries', path, typeof options === 'object' ? options : {}),
    },
    release: (version) => ask('release', version),
  })
  const finish = async (work) => {
    try {
      send('value', stringify({ value: await work() }))
    } catch (error) {
      let text = 'something that cannot be shown'
      try { text = describe(error) } catch {}
      send('error', text)
    }
  }

  return {
    load: (module) => finish(async () => {
      plugin = await module
      return { manifest: plugin.manifest, functions: Object.keys(plugin).filter((name) => typeof plugin[name] === 'function') }
    }),
    fail: (error) => finish(() => { throw error }),
    call: (text) => finish(() => {
      const call = parse(text)
      return plugin[call.name](call.input, hostOf(call))
    }),
    answer: (text) => {
      const { id, value, error } = parse(text)
      const { resolve, reject } = waiting.get(id)
      waiting.delete(id)
      if (error === undefined) resolve(value)
      else reject(new Error(error))
    },
  }
}`
