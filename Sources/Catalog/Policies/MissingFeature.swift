/// What policies ask for that this version does not have. Such a policy is kept and shown, as callers set it with other
/// things, but nothing acts on it: whoever sets one is told so, and `docs/reference/policies.md` lists them.
public enum MissingFeature: String, Sendable {
  case entryFilters = "entry filters are not supported"
  case shadowTopics = "shadow topics are not supported"
  case resourceGroups = "resource groups are not supported"
  case authorization = "authorizationEnabled is not set"
  case pausing = "pausing dispatch until acknowledgements are persisted is not supported"

}
