/** Shell commands from templates. */

/** It stands before the lines that have no counterpart in PowerShell. */
export const ONLY_POSIX = '# These lines are for a POSIX shell, as in WSL, and not for PowerShell'

/** Quotes a word for a POSIX shell if it needs that. Names come from publishers and may contain anything. */
function shellWord(text: string): string {
  return /^[\w@%+=:,./^][\w@%+=:,./^~-]*$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}

/** A template for a shell command, in which each value is quoted. */
export function command(parts: TemplateStringsArray, ...values: string[]): string {
  return String.raw({ raw: parts }, ...values.map(shellWord))
}
