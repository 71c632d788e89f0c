/**
 * The line that installs the small client. It needs only Node and npm, and is the same for sh, PowerShell and cmd.exe, because its script
 * has none of the characters that one of them reads between double quotes.
 *
 * npm does the download, since it already knows the company's proxy and certificates. `npm view` only prints a field of a document, whereas
 * every other command of npm would unpack the archive before the digest is checked. The installation itself is offline.
 */
import { clientOfferSchema } from '../../contract/wire/client-offer.js'
import { clientUrl } from './addresses.js'

export const clientOfferShape = clientOfferSchema

/**
 * `node -e` has Node's modules as variables. `env` makes npm trust the system's authorities, as far as its Node can. A wrapper of npm may
 * print lines of its own beside the base64. `anonymous` blanks the user's tokens for this host, since the registry refuses one that has ended.
 */
const SCRIPT = `
const [,sum,url]=process.argv,
cwd=fs.mkdtempSync(path.join(os.tmpdir(),'cairn-')),
env={NODE_USE_SYSTEM_CA:1,NODE_EXTRA_CA_CERTS:[process.env.SSL_CERT_FILE||'/etc/ssl/certs/ca-certificates.crt','/etc/pki/tls/cert.pem'].find(fs.existsSync),...process.env},
anonymous=['','Token'].map(k=>' '+JSON.stringify('--'+(url.slice(url.indexOf('/'))+'/:_auth'+k+'=').replace('//:_','/:_'))).join(''),
npm=a=>child_process.execSync('npm '+a+' -g --no-update-notifier --fetch-retries=0 --registry='+JSON.stringify(url+'/api/v1/client/npm').replace('//api/v1','/api/v1'),{cwd,env,maxBuffer:3e7,stdio:'pipe'})+'';
try{
const b=Buffer.from(npm('view '+sum+' base64'+anonymous).match(/[A-Za-z0-9+/]{200,}/)+'','base64');
if(require('crypto').createHash('sha256').update(b).digest('hex')==sum)fs.writeFileSync(cwd+'/cairn.tgz',b);
else throw Error('The download has the wrong SHA-256, so nothing was installed.');
npm('install ./cairn.tgz --offline --ignore-scripts --no-audit');
console.log('cairn is installed.')
}catch(e){console.error(e.message);process.exitCode=1}
fs.rmSync(cwd,{recursive:true})`.replaceAll('\n', '')

/** `url`: the primary or node to download from. undefined: a shell could misread that address. */
export function installLine(sha256: string, url: string): string | undefined {
  if (!clientUrl.safeParse(url).success || !/^[0-9a-f]{64}$/.test(sha256)) return undefined
  return `node -e "${SCRIPT}" "${sha256}" "${url}"`
}
