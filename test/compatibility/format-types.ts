/** Asks the compiler for the exports of `cairn/format`, and for all of Cairn's types that they lead to. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  API,
  type Checker,
  type Symbol as Declared,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
} from 'typescript/sync'
import { anyOf, type Shape, type ShapeMembers } from './shape.js'

export interface FormatTypes {
  /** Exported functions, classes and constants. */
  values: ShapeMembers
  /** Exported types. */
  types: ShapeMembers
  named: ShapeMembers
}

export function formatTypes(root: string): FormatTypes {
  const entry = join(root, 'deploy/format-modules/types.ts')
  const dir = mkdtempSync(join(tmpdir(), 'cairn-types-'))
  const config = join(dir, 'tsconfig.json')
  const compilerOptions = { incremental: false, typeRoots: [join(root, 'node_modules/@types')] }
  writeFileSync(
    config,
    JSON.stringify({ extends: join(root, 'tsconfig.json'), compilerOptions, include: [entry], exclude: [] }),
  )
  const api = new API({ cwd: root })
  try {
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config)
    const file = project?.program.getSourceFile(entry)
    const module = file && project?.checker.getSymbolAtLocation(file)
    if (!project || !module) throw new Error(`The compiler does not find ${entry}`)
    return new TypeReader(project.checker).exportsOf(module)
  } finally {
    api.close()
    rmSync(dir, { recursive: true })
  }
}

class TypeReader {
  readonly #checker: Checker
  readonly #named: ShapeMembers = {}
  readonly #names = new Map<number, string>()

  constructor(checker: Checker) {
    this.#checker = checker
  }

  exportsOf(module: Declared): FormatTypes {
    const found: FormatTypes = { values: {}, types: {}, named: this.#named }
    for (const exported of this.#checker.getExportsOfModule(module)) {
      const symbol = this.#checker.getAliasedSymbol(exported)
      if (symbol.flags & SymbolFlags.Value)
        found.values[exported.name] = this.#of(this.#checker.getTypeOfSymbol(symbol))
      else found.types[exported.name] = this.#of(this.#checker.getDeclaredTypeOfSymbol(symbol))
    }
    return found
  }

  #of(type: Type | undefined): Shape {
    if (!type || type.isTypeParameter() || type.isConditionalType() || type.isIndexedAccessType()) return 'generic'
    if (type.isStringLiteralType()) return `=${type.value}`
    if (type.isTemplateLiteralType()) return 'string'
    if (!type.isUnionType() && !type.isObjectType() && !type.isIntersectionType())
      return this.#checker.typeToString(type)
    const known = this.#names.get(type.id)
    if (known !== undefined) return known
    const name = this.#nameFor(type)
    if (name === undefined) return this.#structureOf(type)
    this.#names.set(type.id, name)
    this.#named[name] = []
    this.#named[name] = this.#structureOf(type)
    return name
  }

  /** Only Cairn's own interfaces, classes and aliases get a name. */
  #nameFor(type: Type): string | undefined {
    const alias = type.getAliasSymbol()
    const symbol = alias ?? type.getSymbol()
    const isNamed = alias !== undefined || ((symbol?.flags ?? 0) & (SymbolFlags.Interface | SymbolFlags.Class)) !== 0
    if (!symbol || !isNamed || isForeign(symbol)) return undefined
    let name = symbol.name
    for (let i = 2; Object.hasOwn(this.#named, name); i++) name = `${symbol.name}${i}`
    return name
  }

  #structureOf(type: Type): Shape {
    const checker = this.#checker
    if (type.isUnionType())
      return anyOf(
        type
          .getTypes()
          .map((one) => (one.isBooleanLiteralType() && isBoolean(type.getTypes()) ? 'boolean' : this.#of(one))),
      )
    // A branded primitive, such as a digest.
    const primitive = type.isIntersectionType() && type.getTypes().find((one) => one.isIntrinsicType())
    if (primitive) return this.#of(primitive)
    const given = type.isTypeReference() ? checker.getTypeArguments(type) : []
    if (checker.isArrayType(type)) return { each: this.#of(given[0]) }
    if (checker.isTupleType(type)) return Object.fromEntries(given.map((one, i) => [`at ${i}`, this.#of(one)]))
    const symbol = type.getSymbol()
    if (symbol && symbol.flags & (SymbolFlags.Interface | SymbolFlags.Class) && isForeign(symbol)) {
      const parts = symbol.name.endsWith('Map') ? given.slice(0, 2) : given.slice(0, 1)
      if (parts.length === 0 || /^(Uint8Array|Buffer)$/.test(symbol.name)) return symbol.name
      return Object.fromEntries(
        parts.map((one, i) => [i === 0 ? symbol.name.replace('Readonly', '') : 'value', this.#of(one)]),
      )
    }
    return this.#membersOf(type)
  }

  #membersOf(type: Type): ShapeMembers {
    const checker = this.#checker
    const signatures = [SignatureKind.Call, SignatureKind.Construct].flatMap((kind) =>
      checker.getSignaturesOfType(type, kind),
    )
    const members: ShapeMembers = signatures[0] ? this.#signatureOf(signatures[0]) : {}
    for (const { valueType } of checker.getIndexInfosOfType(type)) members['any key?'] = this.#of(valueType)
    for (const property of checker.getPropertiesOfType(type)) {
      // Private members, members named by symbols, and those that a class inherits from Error.
      if (/^(__[#@]|#|prototype$)/.test(property.name) || isForeign(property)) continue
      Object.assign(members, this.#memberOf(property.name, property, (property.flags & SymbolFlags.Optional) !== 0))
    }
    return members
  }

  #signatureOf(signature: Signature): ShapeMembers {
    const parameters = signature.getParameters().map((parameter, i) => {
      const declaration = parameter.valueDeclaration?.resolve() ?? {}
      const isOptional = ['questionToken', 'initializer', 'dotDotDotToken'].some((mark) =>
        Reflect.get(declaration, mark),
      )
      return this.#memberOf(`(${i})`, parameter, isOptional)
    })
    return Object.assign({}, ...parameters, { returns: this.#of(this.#checker.getReturnTypeOfSignature(signature)) })
  }

  #memberOf(name: string, symbol: Declared, isOptional: boolean): ShapeMembers {
    const shape = this.#of(this.#checker.getTypeOfSymbol(symbol))
    return isOptional ? { [`${name}?`]: anyOf([shape].flat().filter((one) => one !== 'undefined')) } : { [name]: shape }
  }
}

function isForeign({ declarations }: Declared): boolean {
  return declarations.some(({ path }) => path.endsWith('.d.ts'))
}

function isBoolean(alternatives: readonly Type[]): boolean {
  return alternatives.filter((one) => one.isBooleanLiteralType()).length === 2
}
