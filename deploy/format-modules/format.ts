/**
 * `cairn/format`: everything that a format module may import, as formats/adding-a-format.md describes. Modules outside of this repository
 * depend on these names, so they are never removed or changed.
 *
 * Handlers, in modules and in built-in formats alike:
 *
 * - A handler receives a `RouteCall` and returns a reply. Do not destructure its methods. To refuse, throw a `RegistryError`.
 * - Rights and leases go by a route's `subject`: make it the package's name. Paths of files begin with that name, without a slash.
 * - To publish, `receive` the body at `call.target()`, then `commit` a `publish` step. Its `meta` is all that indexes, `facts` and rules
 *   learn. `changePackage` decides again if another writer was faster.
 * - `call.send` serves a file, unless rules refuse it.
 * - `indexSets` builds indexes over a whole repository. Send them by routes with `whole`, or clients see packages that are hidden from them.
 * - `packageClients` describes each client once, as the head of protocol/format/package-client.ts explains. `command` quotes names in lines.
 * - Comments in the types explain the other fields, such as `upstream` for remote repositories or `lock` for lock files.
 * - The readers of archives refuse whatever two programs could understand differently.
 */
export { type ArMember, ArReader, type ArVisitor } from '../../formats/archive/ar.js'
export { type InflateLimits, type TgzLimits, watchTar, watchTgz } from '../../formats/archive/gunzip.js'
export type { TarFile, TarLimits, TarVisitor } from '../../formats/archive/tar.js'
export { readTarFiles, type StreamedFile } from '../../formats/archive/tar-files.js'
export { unpackXz } from '../../formats/archive/xz.js'
export { readDirectory, type ZipEntry, type ZipLimits } from '../../formats/archive/zip.js'
export { readEntries, readEntry, type ZipVisitor } from '../../formats/archive/zip-content.js'
export { unpackZstd } from '../../formats/archive/zstd.js'
export { preferred } from '../../formats/text/accept.js'
export { readBody, readJson } from '../../formats/text/body.js'
export { factsOf, fieldsIn, linksOf, objectsIn, personOf, textOr, textsIn } from '../../formats/text/facts.js'
export { type FormFields, type FormLimits, readForm, single } from '../../formats/text/form.js'
export { sendForm } from '../../formats/text/form-body.js'
export { escapeHtml } from '../../formats/text/html.js'
export { htmlTags } from '../../formats/text/html-tags.js'
export { isObject, type JsonObject, parseJson } from '../../formats/text/json.js'
export { linkFrom } from '../../formats/text/link.js'
export { compareSemver } from '../../formats/text/semver.js'
export { isoTime } from '../../formats/text/time.js'
export { parseToml, type TomlTable, type TomlValue, tableAt, tablesAt, textAt } from '../../formats/text/toml.js'
export { child, childText, escapeXml, parseXml, type XmlLimits, type XmlNode } from '../../formats/text/xml.js'
export { isYamlObject, parseYaml, type YamlObject, type YamlValue } from '../../formats/text/yaml.js'
export type { Step } from '../../protocol/contract/records/changes.js'
// `HeldFile` is the earlier name of `RecordedFile`.
export type {
  Digest,
  RecordedFile,
  RecordedFile as HeldFile,
  StoredBlob,
} from '../../protocol/contract/records/files.js'
export type { FileRecord, Manifest, Package, VersionRecord } from '../../protocol/contract/records/packages.js'
export type { Principal } from '../../protocol/contract/records/principal.js'
export type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
export { type BareFile, type BareFileSupport, type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
export type { ClientEnvironment, ClientTarget } from '../../protocol/format/client-environment.js'
export {
  ANY_PACKAGE,
  type ClientGuide,
  exactly,
  fileAddress,
  type GuideTarget,
  linesOf,
  shell,
  TOKEN,
  withCredentials,
} from '../../protocol/format/client-guide.js'
export type { VersionDependency, VersionDependencyKind, VersionFacts } from '../../protocol/format/facts.js'
export type { Format, FormatSetting } from '../../protocol/format/format.js'
export type { Grammar } from '../../protocol/format/grammar.js'
export type { ImportSupport } from '../../protocol/format/imported-file.js'
export type {
  IndexFile,
  IndexSetParts,
  IndexSetSupport,
  ListEntry,
  StoredList,
  UpstreamIndexSupport,
} from '../../protocol/format/index-set.js'
export type { LockSupport } from '../../protocol/format/lock-file.js'
export {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  only,
  type PackageClient,
} from '../../protocol/format/package-client.js'
export type { ProvenanceSupport } from '../../protocol/format/provenance.js'
export type { Repository } from '../../protocol/format/repository.js'
export { type RootRoute, rootRoute } from '../../protocol/format/root-route.js'
export { ask, type FormatRoute, type RenderedIndex, type RouteCall, read, write } from '../../protocol/format/route.js'
export type { UpstreamListing, UpstreamProtocol } from '../../protocol/format/upstream.js'
export { empty, json, type Reply, text } from '../../protocol/http/reply.js'
export type { HttpRequest } from '../../protocol/http/request.js'
export { changePackage } from '../../protocol/registry/kinds/change-package.js'
export type { Bytes } from '../../protocol/runtime/bytes.js'
export { type ErrorDetails, type ErrorKind, RegistryError } from '../../protocol/runtime/errors.js'
export { Budget } from '../../protocol/runtime/reading/budget.js'
export { pace } from '../../protocol/runtime/reading/pace.js'
export { command } from '../../protocol/runtime/shell-command.js'
export type { PublishTarget } from '../../protocol/stores/publish-target.js'
