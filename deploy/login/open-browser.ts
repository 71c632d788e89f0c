/** Opens a page in the user's browser, if this machine has one that the user can see. */
import { type Home, variable } from '../platform/home.js'
import { findProgram, startProgram, windowsProgram } from '../platform/programs.js'

/** The command to which a URL is added. BROWSER names a program, or `none`. */
export function browserCommand(home: Home): string[] | undefined {
  const own = variable(home, 'BROWSER')
  if (own !== undefined) return own === 'none' ? undefined : [own]
  // Through SSH, the browser would open on another screen than the user's.
  if (variable(home, 'SSH_CONNECTION') !== undefined) return undefined
  if (home.platform === 'win32') return [windowsProgram('rundll32.exe', home), 'url.dll,FileProtocolHandler']
  const hasDesktop = home.platform === 'darwin' || ['DISPLAY', 'WAYLAND_DISPLAY'].some((name) => variable(home, name))
  const opener = hasDesktop ? findProgram(home.platform === 'darwin' ? 'open' : 'xdg-open', home) : undefined
  const path = findProgram('wslview', home) ?? opener
  return path === undefined ? undefined : [path]
}

/** The caller has printed the URL, so a browser that does not start is no error. */
export function openBrowser(command: readonly string[], url: string, home: Home): void {
  startProgram([...command, url], home, { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref()
}
