/**
 * Lets a client make one request. Only that shows whether it trusts the certificate and has the proxy that it needs, because each client
 * has settings of its own for both. Its output is classified and never shown, since it may quote a token.
 */
import type { AskClient, ClientTrial } from '../../../protocol/format/client-setup.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { RECONNECT } from './access.js'
import type { SourceVerdict } from './verdict.js'

const REFUSED = `The node or a proxy refuses its request; ${RECONNECT}`
export const WRONG_PROXY =
  'Its proxy does not lead to the node; compare its proxy settings with HTTPS_PROXY and NO_PROXY'
/** The first one that matches counts. */
const FAILURES: readonly [RegExp, detail: string][] = [
  [
    /CERT_|_CERT\b|UnknownIssuer|PKIX|x509|self.signed|SSL certificate|(?:peer|issuer|first|valid|verify) certificate|certificate (?:verif|path)/i,
    "It does not trust the node's certificate; name the authority in the client's own settings",
  ],
  [/(?<![\w.])E?407\b|proxy ?(?:error|connect|authentication)|tunnel/i, WRONG_PROXY],
  [/HTTP response to HTTPS client/, 'It insists on https, which the node lacks'],
  [/(?<![\w.])E?40[13]\b|unauthorized|token rejected|no token found|invalid authentication/i, REFUSED],
  [
    /\bE(?:CONN|NOTFOUND|AI_AGAIN|TIMEDOUT|HOSTUNREACH|NETUNREACH)|connection ?(?:refused|reset|closed|error)|(?:could not|couldn't|failed to|unable to) (?:connect|resolve (?:host|proxy))|timed out|timeout|no such host|dns error|unknown ?host|name or service|name resolution|unreachable|network connection/i,
    'It cannot reach the node, although this command can; compare its proxy settings with HTTPS_PROXY and NO_PROXY',
  ],
]
/** The digits of a duration or a version, as in `0.502 s`, are no status. */
const SERVER_ERROR = /(?<![\w.])E?(50[0234])\b/

/** Returns undefined if the node has answered the client as it should. */
export async function trialVerdict(
  { args, absent, ...question }: ClientTrial,
  ask: AskClient,
  whyRefused?: string,
): Promise<SourceVerdict | undefined> {
  try {
    if (
      !absent &&
      (await ask(args, question).then(
        () => true,
        () => false,
      ))
    )
      return undefined
    const output = await ask(args, { ...question, mayFail: true })
    return absent?.test(output) ? undefined : failureIn(output, whyRefused)
  } catch (error) {
    if (error instanceof RegistryError) return { state: 'unknown', detail: error.message }
    throw error
  }
}

function failureIn(output: string, whyRefused: string | undefined): SourceVerdict {
  const [, detail] = FAILURES.find(([pattern]) => pattern.test(output)) ?? []
  if (detail) return { state: 'unusable', detail: (detail === REFUSED && whyRefused) || detail }
  const [, status] = SERVER_ERROR.exec(output) ?? []
  return {
    state: 'unknown',
    detail: status
      ? `The node or a proxy has answered its own request with the status ${status}; their logs say why`
      : 'Its own request failed for an unknown reason; install a package with it to see its error',
  }
}
