// Applies the rules of an anonymized export (export_rules.h) to a dataset. It takes two passes, and
// the second needs only the results of the first, so no source term has to be stored in between.
//
//   for (quad : dataset) if (auto made = *anonymizer.Add(quad)) kept.push_back(*made);
//   anonymizer.Finish();
//   for (quad : kept) if (!anonymizer.IsSuppressed(quad)) Print(quad);
//
// Every IRI that is not public and every blank node becomes a pseudonym, in whichever position it
// stands. Predicates and the datatypes of kept literals stay.
//
// A subject's group consists of the subjects with the same set of exported identifying values, in
// any graph and also inside triple terms. The subjects of a group smaller than k are suppressed,
// with all quads that name them. That can take values from other subjects, so it is repeated until
// no group is too small. A subject without identifying values is in no group.
#ifndef QUADRAFT_CORE_PRIVACY_ANONYMIZER_H_
#define QUADRAFT_CORE_PRIVACY_ANONYMIZER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "core/privacy/export_rules.h"
#include "core/rdf/term.h"

namespace quadraft::privacy {

inline constexpr std::string_view kPseudonymPrefix = "urn:anonymous:";

class Anonymizer {
 public:
  // Each identifying value takes about 150 bytes of memory.
  static constexpr size_t kIdentifyingValuesMax = 20'000'000;

  struct Counts {
    uint64_t read = 0;
    // These quads were dropped for want of a rule, or because the rule does not fit the value.
    uint64_t without_rule = 0, unfit = 0;
    // These objects of a rule `keep` were IRIs that are not public, and so became pseudonyms.
    uint64_t kept_as_pseudonym = 0;
    uint64_t identifying_values = 0, suppressed_subjects = 0;
  };

  Anonymizer(ExportRules rules, const crypto::Key& key) : rules_(std::move(rules)), key_(key) {}

  // Returns the anonymized quad, or nullopt if it is dropped. Returns ResourceExhausted after
  // kIdentifyingValuesMax identifying values.
  StatusOr<std::optional<rdf::Quad>> Add(const rdf::Quad& quad);
  // The caller calls this once, after the last Add.
  void Finish();
  // Takes a result of Add, and must be called after Finish.
  bool IsSuppressed(const rdf::Quad& anonymized) const;

  // Returns FailedPrecondition if the rules ask for groups and no subject is in one, so that k
  // would protect nobody. It must be called after Finish.
  Status CheckGroups() const;
  // Returns the predicates whose rules have matched no quad, and so may be misspelt.
  std::vector<std::string> UnusedRules() const;

  const Counts& counts() const { return counts_; }

 private:
  // One identifying value of one subject. All members are fingerprints of exported terms.
  struct Fact {
    Hash128 subject, value;
    // The fact leaves the export when any of the nodes in its quad is suppressed.
    std::vector<Hash128> nodes;
  };

  rdf::Term Pseudonym(const rdf::Term& node) const;
  rdf::Term ExportedNode(const rdf::Term& node) const;
  std::optional<rdf::Term> ExportedObject(const rdf::Term& predicate, const rdf::Term& object);
  void NoteFacts(const rdf::Quad& anonymized);
  // Returns false if no group was too small.
  bool SuppressSmallGroups();

  const ExportRules rules_;
  const crypto::Key key_;
  Counts counts_;
  std::set<std::string, std::less<>> used_rules_;
  std::vector<Fact> facts_;
  std::set<Hash128> suppressed_;
};

}  // namespace quadraft::privacy

#endif  // QUADRAFT_CORE_PRIVACY_ANONYMIZER_H_
