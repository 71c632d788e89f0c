/** Reads variables as systemd reads an `EnvironmentFile` (systemd.exec(5)): a `#` after a value belongs to it, and nothing is expanded. */

export function parseEnvironmentFile(text: string): Record<string, string> {
  const variables: Record<string, string> = {}
  let rest = text.replaceAll('\r\n', '\n')
  const take = (pattern: RegExp): string | undefined => {
    const found = pattern.exec(rest)
    rest = rest.slice(found?.[0].length ?? 0)
    return found?.[1]
  }
  const quoted = () =>
    take(/^[ \t]*'([^']*)'/) ?? take(/^[ \t]*"((?:[^"\\]|\\.)*)"/s)?.replace(/\\(?:\n|(["\\`$]))/g, '$1')
  while (rest !== '') {
    const name = take(/^[ \t]*([A-Za-z_]\w*)[ \t]*=/)
    if (name !== undefined) {
      let value = ''
      for (let part = quoted(); part !== undefined; part = quoted()) value += part
      const bare = take(/^((?:[^\n\\]|\\.)*)/s) ?? ''
      variables[name] = value + bare.trim().replace(/\\(?:\n|(.))/g, '$1')
    }
    take(/^[^\n]*\n?/)
  }
  return variables
}
