/**
 * What the tests need to make one request for every route of a format, and to know who may get an answer. They take the routes from the format,
 * and the rights from here, so that the product is not compared with itself. test/access/routes.ts makes the requests.
 */
import type { Need } from '../../access/model.js'
import type { KitRequest } from './request.js'

export interface RouteFacts {
  /**
   * A value for each parameter in the patterns of `routes` and `logins`, by its name without `:` and `*`. With these values, each pattern must
   * lead to its own route, and a GET must find the sample package `name`. Routes that write get the name `absent`, which nobody has published.
   */
  parameters(name: string): Record<string, string>
  /** The routes that differ from the defaults of `RouteTraits`, by method and pattern, such as `GET /search.json`. */
  traits?: Record<string, RouteTraits>
  /** Requests that change the sample version or its tags, but none of its files, such as a yank. A deny on the files must refuse them. */
  amendments?(name: string): KitRequest[]
  /** The exact body of a successful reply that says that the package `name` has nothing, such as an empty list of tags. It is no leak. */
  emptyReply?(name: string): string
  /**
   * A version must appear in all lists, and in all routes that name it, at the same moment. This matches the method and pattern of GET routes
   * that are exempt, because they show something that is published before or after the version, or nothing at all.
   */
  notViews?: RegExp
}

export interface RouteTraits {
  /**
   * The right that the route demands by its protocol. Default: `read` for GET, `delete` for DELETE, `write` for other methods, and `login` for
   * `logins`. A route that lists or searches many packages needs `list`. A change to an existing version, such as a yank, needs `write`.
   * A route with `checksAccess` that asks for no right needs `see`. The comment of `Need` explains all values.
   */
  need?: Need
  /** Why the route is answered without asking the gate first. Required for routes with `checksAccess`, and for `rootRoutes` and `logins`. */
  open?: string
  /** Why a GET does not show the sample package, even to a reader. Default: it succeeds, and a list contains the package's name. */
  empty?: string
  /** The route learns the package's name from its body, and gets the body and the headers of the sample's first request. */
  takesSample?: true
  /** Another body for a route that learns the package's name from its body. */
  body?(name: string): string | Uint8Array
  /** The query, with its `?`, with which a list finds the package `name`. Default for a `list`: `?q=NAME&text=NAME`. */
  query?(name: string): string
  /** A text that the reply contains only while the version exists. Default: the name for a `list`; for other routes, the status tells. */
  shows?: string
}
