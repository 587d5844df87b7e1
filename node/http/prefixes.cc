#include "node/http/prefixes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/unavailable_here.h"
#include "core/rdf/chars.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/text.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// Checks the rule PN_PREFIX of SPARQL and Turtle. The empty prefix is allowed.
bool IsPrefixName(std::string_view prefix) {
  const char* const end = prefix.data() + prefix.size();
  for (const char* at = prefix.data(); at < end;) {
    char32_t c = 0;
    const int length = rdf::DecodeUtf8(at, end, &c);
    if (length <= 0) return false;
    const bool inner = rdf::IsPnCharsU(c) || rdf::IsPnChars(c) || c == '.';
    if (at == prefix.data() ? !rdf::IsPnCharsBase(c) : !inner) return false;
    at += length;
  }
  return !prefix.ends_with('.');
}

Status CheckPrefixEntry(std::string_view prefix, std::string_view iri) {
  if (prefix.size() > kPrefixBytesMax || iri.size() > kNamespaceBytesMax) {
    return InvalidArgument("a prefix has at most ", kPrefixBytesMax,
                           " bytes, and its namespace at most ", kNamespaceBytesMax);
  }
  QR_RETURN_IF_ERROR(Annotate(rdf::CheckUtf8(prefix), "the prefix"));
  if (!IsPrefixName(prefix)) {
    return InvalidArgument(rdf::DescribeText(prefix),
                           " is not a prefix: expected a letter, then letters, digits, '_', '-' or "
                           "'.', and no colon");
  }
  QR_RETURN_IF_ERROR(Annotate(rdf::CheckUtf8(iri), "the namespace"));
  return Annotate(rdf::CheckedIri(iri).status(), "the namespace");
}

template <typename Table>
Table PrefixesIn(const txn::RecordTable& records, std::string_view folder) {
  Table table;
  VisitRecords(records, folder, [&table](std::string_view name, const std::string& iri) {
    table.emplace(name, iri);
  });
  return table;
}

}  // namespace

StatusOr<std::string> StoredPrefixes::FolderOf(const PrincipalPtr& by) {
  QR_ASSIGN_OR_RETURN(const std::string dataset, access_.DatasetIdOf(by));
  if (dataset.empty()) return std::string(kPrefixRecords);
  return StrCat(kDatasetPrefixRecords, dataset, "/");
}

Task<StatusOr<StoredPrefixes::Table>> StoredPrefixes::Read(MonotonicTime deadline,
                                                           PrincipalPtr by) {
  if (system_.is_witness()) {
    co_return UnavailableHere("this node is a witness, which keeps no prefixes: ask another node");
  }
  QR_CO_RETURN_IF_ERROR(co_await system_.Freshen(deadline));
  QR_CO_ASSIGN_OR_RETURN(const std::string folder, FolderOf(by));
  co_return PrefixesIn<Table>(system_.state().records(), folder);
}

Task<StatusOr<std::shared_ptr<const sparql::PrefixTable>>> StoredPrefixes::ReadIfTheyMatter(
    sparql::PrefixTable implied, bool linearizable, MonotonicTime deadline, PrincipalPtr by) {
  if (system_.is_witness()) {
    co_return UnavailableHere("nothing was done: this node is a witness, which keeps no prefixes; ",
                              "ask another node, or declare ", implied.begin()->first,
                              ": with PREFIX");
  }
  if (linearizable && !QR_MUTANT("query-keeps-stale-prefix")) {
    const Status fresh = co_await system_.Freshen(deadline);
    if (!fresh.ok())
      co_return Unavailable("nothing was done: the stored prefixes were not read: ",
                            Message(fresh));
  }
  QR_CO_ASSIGN_OR_RETURN(const std::string folder, FolderOf(by));
  const auto& records = system_.state().records();
  const bool matter = std::ranges::any_of(implied, [&](const auto& one) {
    const std::string* const stored = records.Find(folder + one.first);
    return stored != nullptr && *stored != one.second;
  });
  if (!matter) co_return nullptr;
  co_return std::make_shared<sparql::PrefixTable>(PrefixesIn<sparql::PrefixTable>(records, folder));
}

Status StoredPrefixes::CheckRight(const PrincipalPtr& by, auth::Action action) {
  if (by == nullptr && access_.required()) {
    return Status(absl::StatusCode::kUnauthenticated, "this cluster requires a login");
  }
  if (by == nullptr || access_.RightsOf(*by)->graphs.Everywhere(action)) return OkStatus();
  return Status(absl::StatusCode::kPermissionDenied,
                StrCat("prefixes belong to the whole dataset, so this change needs the right ",
                       auth::NameOf(action), " on all graphs, which ", by->name, " lacks"));
}

Task<Status> StoredPrefixes::Set(std::string prefix, std::string iri, PrincipalPtr by,
                                 MonotonicTime deadline, bool overwrites) {
  QR_CO_RETURN_IF_ERROR(CheckPrefixEntry(prefix, iri));
  QR_CO_ASSIGN_OR_RETURN(const Table table, co_await Read(deadline, by));
  QR_CO_ASSIGN_OR_RETURN(const std::string folder, FolderOf(by));
  const auto old = table.find(prefix);
  // rdflib sends about thirty prefixes whenever it opens a dataset.
  if (old != table.end() && old->second == iri) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(CheckRight(by, auth::kInsert));
  if (old != table.end()) {
    if (!overwrites)
      co_return AlreadyExists("nothing was done: the prefix ", prefix, ": has another namespace");
    QR_CO_RETURN_IF_ERROR(CheckRight(by, auth::kDelete));
  } else if (table.size() >= kPrefixesMax) {
    co_return sparql::UnprocessableContent(
        StrCat("the repository has ", kPrefixesMax, " prefixes already; delete one first"));
  }
  if (folder != kPrefixRecords && old == table.end() &&
      system_.state().records().summary().count >= kRecordsWithPrefixesMax) {
    co_return sparql::UnprocessableContent(
        "the datasets together have as many prefixes as the cluster can keep; delete some first");
  }
  if (resources_.check_room) QR_CO_RETURN_IF_ERROR(resources_.check_room());
  std::vector<txn::RecordChange> changes(1);
  changes[0].name = StrCat(folder, prefix);
  changes[0].value = iri;
  if (old == table.end()) changes[0].replaces = Fingerprint("");
  const Status done = co_await records_.Change(std::move(changes), deadline);
  if (!absl::IsAborted(done)) co_return done;
  // Another request has added the prefix, so this one is now a change. The deadline bounds this.
  co_return co_await Set(std::move(prefix), std::move(iri), std::move(by), deadline, overwrites);
}

Task<Status> StoredPrefixes::Remove(std::optional<std::string> prefix, PrincipalPtr by,
                                    MonotonicTime deadline) {
  QR_CO_ASSIGN_OR_RETURN(const Table table, co_await Read(deadline, by));
  QR_CO_ASSIGN_OR_RETURN(const std::string folder, FolderOf(by));
  std::vector<txn::RecordChange> changes;
  for (const auto& entry : table) {
    if (!prefix || prefix == entry.first) {
      changes.emplace_back().name = StrCat(folder, entry.first);
    }
  }
  if (changes.empty()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(CheckRight(by, auth::kDelete));
  co_return co_await records_.Change(std::move(changes), deadline);
}

}  // namespace quadraft::node
