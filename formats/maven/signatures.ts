/** Each file of a version has its OpenPGP signature beside it, as the GPG plugin of Maven and Gradle's signing plugin deploy it. */
import { documentAt, type SignatureSupport, storedFilesWhere } from '../../protocol/format/signatures.js'
import { SIGNATURE } from './announced.js'
import { artifactAt } from './layout.js'

export const signatures: SignatureSupport = {
  schemes: ['openpgp'],
  comesLater: true,
  howToSign: 'deploy its .asc file',
  find: (version, source) =>
    storedFilesWhere(version, (path) => artifactAt(path) !== undefined && !SIGNATURE.test(path)).map((file) => ({
      file,
      documents: () =>
        documentAt(source, `${file.path}.asc`, (packets) => [
          { scheme: 'openpgp', packets, type: 'binary', content: () => source.bytes(file) },
        ]),
    })),
}
