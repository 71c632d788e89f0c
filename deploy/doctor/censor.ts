/** Removes secrets from text: those that are known, Cairn's tokens, and everything in a URL that could be one. */

const MASK = '***'
/** Shorter values, such as `yes`, would mask ordinary words. */
const SHORTEST = 6
const TOKEN = /cairn_(?:join_[\w-]{40,}|[A-Za-z0-9]{49}|(?=[a-z_]*[A-Z\d-])[\w-]{43,})|eyJ[\w-]+\.[\w-]+\.[\w-]*/g
const ADDRESS = /\b([a-z][a-z0-9+]*:\/\/)(?:[^\s/"]*@)?([^\s/?#"]*)([^\s"]*)/gi

export function censor(secrets: readonly string[]): (text: string) => string {
  const known = secrets
    .flatMap(formsOf)
    .filter((secret) => secret.length >= SHORTEST)
    .sort((a, b) => b.length - a.length)
  return (text) =>
    known
      .reduce((rest, secret) => rest.replaceAll(secret, MASK), text)
      .replace(TOKEN, MASK)
      // Registries and chat services put tokens into paths.
      .replace(ADDRESS, (_, scheme: string, host: string, rest: string) => {
        const isHarmless = /^\/?[,.:;)]?$/.test(rest)
        return scheme + host + (isHarmless ? rest : `/${MASK}`)
      })
}

/** Returns the forms in which a secret can appear: as it is, escaped as in the log, and the password alone if the secret is a URL. */
function formsOf(secret: string): string[] {
  const password = URL.canParse(secret) ? new URL(secret).password : ''
  const decoded = new URLSearchParams(`_=${password.replaceAll('+', '%2B')}`).get('_') ?? ''
  return [secret, password, decoded].flatMap((form) => [form, JSON.stringify(form).slice(1, -1)])
}
