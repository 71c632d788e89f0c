/** The headers with which npm 11 asks for a package's document, apart from its token. */
export const NPM_HEADERS: Readonly<Record<string, string>> = {
  'user-agent': 'npm/11.6.0 node/v22.19.0 linux x64 workspaces/false',
  'npm-auth-type': 'web',
  'npm-command': 'install',
  'pacote-version': '21.0.0',
  'pacote-req-type': 'packument',
  'pacote-pkg-id': 'registry:some-package',
  accept: 'application/json',
  'accept-encoding': 'gzip,deflate',
  connection: 'keep-alive',
}
