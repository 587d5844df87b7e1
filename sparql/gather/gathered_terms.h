// The dictionary of one gathering read, which has an id for every term.
//
// A term keeps the id of the node's dictionary if it has one there when the read first meets it.
// Any other term is in no local quad, and gets an id of store/read/gathered_ids.h. The texts may be
// spilled, and about 50 bytes for each term stay in memory.
#ifndef QUADRAFT_SPARQL_GATHER_GATHERED_TERMS_H_
#define QUADRAFT_SPARQL_GATHER_GATHERED_TERMS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "sparql/exec/context.h"
#include "sparql/fragment/numbering.h"
#include "sparql/gather/page_store.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

class GatheredTerms {
 public:
  // `dictionary` is any local view, or null if there is none. All arguments outlive the object.
  GatheredTerms(const store::ReadView* dictionary, ExecContext* context, PageStore* pages)
      : dictionary_(dictionary), context_(context), pages_(pages), charge_(context) {}

  // Returns the id that the term has already, if any.
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const;
  // `assumed` is true if the term comes from the query, and false if it comes from a stored quad.
  StatusOr<TermId> Intern(const rdf::Term& term, bool assumed);
  // The term is encoded (rdf::AppendTerm), has no inline id, and counts as stored.
  StatusOr<TermId> InternEncoded(std::string_view encoded);
  // Sets each of `ids` to what InternEncoded returns for its term, but takes less time. With
  // `carried` the dictionary is not searched, so a term may have another id as well, and the
  // results may be compared only with other carried ones.
  Status InternAll(std::span<const std::string_view> encoded, bool carried, std::span<TermId> ids);
  // This works like InternAll without `carried`, for terms that the dictionary is known to lack.
  Status InternForeign(std::span<const std::string_view> encoded, std::span<TermId> ids);
  StatusOr<rdf::Term> Lookup(TermId id) const;
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const;
  StatusOr<uint32_t> BucketOfSubject(TermId id) const;

 private:
  struct Place {
    // An index into page_numbers_, or its size for the open page.
    uint32_t page = 0;
    uint32_t offset = 0;
  };

  // The id of a term stands at the number of its fingerprint.
  struct Ids {
    Numbering<Hash128> fingerprints;
    std::vector<TermId> ids;
  };

  // With `searches`, a term that *known lacks is sought in the dictionary.
  Status InternIn(Ids* known, bool searches, std::span<const std::string_view> encoded,
                  std::span<TermId> ids);
  Status InternSome(Ids* known, bool searches, std::span<const std::string_view> encoded,
                    std::span<TermId> ids);
  // Gives a gathered id to a term that *ids lacks.
  StatusOr<TermId> Add(std::string_view encoded, const Hash128& fingerprint, bool assumed,
                       Ids* ids);
  Status Remember(const Hash128& fingerprint, TermId id, Ids* ids);
  // Returns the encoded term of an id that is gathered or inline. It is valid until *holder changes
  // or a term or a page is added.
  StatusOr<std::string_view> Encoded(TermId id, PageStore::Bytes* holder) const;

  const store::ReadView* const dictionary_;
  ExecContext* const context_;
  PageStore* const pages_;
  MemoryCharge charge_;
  Ids ids_, carried_ids_;
  // The places of the encoded terms, by the number in their ids.
  std::vector<Place> places_;
  std::vector<uint32_t> page_numbers_;
  std::string open_page_;
  // These keep their memory between calls of InternSome. They have the fingerprints of its terms,
  // the terms that are new to this object, and the dictionary's ids of those.
  std::vector<Hash128> fingerprints_;
  std::vector<std::string_view> unknown_;
  std::vector<TermId> stored_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_GATHERED_TERMS_H_
