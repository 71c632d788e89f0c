/** Names that come from a registry, as names of files on this machine. */

/** A colon names a hidden stream of another file, Windows drops a final dot or space, and these words are devices in every folder. */
const FORBIDDEN_ON_WINDOWS =
  /[<>:"\\|?*\p{Cc}]|[. ]$|^(?:CON|CONIN\$|CONOUT\$|PRN|AUX|NUL|(?:COM|LPT)[\d¹²³]) *(?:\.|$)/iu

/** Whether a file can have this name, and then lies in the folder in which it is written. */
export function isFileName(name: string, platform: NodeJS.Platform): boolean {
  if (['', '.', '..'].includes(name) || name.includes('/')) return false
  return platform !== 'win32' || !FORBIDDEN_ON_WINDOWS.test(name)
}
