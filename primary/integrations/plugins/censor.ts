/**
 * Prepares a plugin's text for display: one line of limited length, without the plugin's secrets in any of their usual encodings. This only
 * catches mistakes, since a plugin that wants to leak a secret can disguise it.
 */
export function censor(secrets: Readonly<Record<string, string>>): (text: string, most: number) => string {
  const spellings = Object.values(secrets)
    .flatMap((secret) => [
      secret,
      // A URL has its host in lowercase.
      secret.toLowerCase(),
      JSON.stringify(secret).slice(1, -1),
      encodeURIComponent(wellFormed(secret)),
      Buffer.from(secret).toString('base64'),
    ])
    .sort((a, b) => b.length - a.length)
  return (text, most) => {
    const hidden = spellings.reduce((rest, secret) => rest.replaceAll(secret, '[secret]'), text)
    const cut = hidden.length > most ? `${hidden.slice(0, most - 1)}…` : hidden
    return wellFormed(cut).replace(/[\p{Cc}\p{Bidi_Control}\u2028\u2029]+/gu, ' ')
  }
}

function wellFormed(text: string): string {
  return Buffer.from(text).toString()
}
