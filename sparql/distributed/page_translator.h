// Fills a table from the pages of one site, whose cells may be ids of that site's dictionary
// (docs/adr/0066-ids-on-the-wire.md).
//
//   QR_RETURN_IF_ERROR(translator.AddPage(page));            // For each page of an answer.
//   while (true) {
//     QR_ASSIGN_OR_RETURN(const std::vector<TermId> unknown, translator.Advance());
//     if (unknown.empty()) break;
//     QR_RETURN_IF_ERROR(translator.AddTexts(... TextsOfIds(unknown) at the site ...));
//   }
//
// The rows of one answer wait in memory until all their ids are known.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_PAGE_TRANSLATOR_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_PAGE_TRANSLATOR_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sparql/distributed/stage_table.h"
#include "sparql/distributed/term_translations.h"
#include "sparql/fragment/numbering.h"

namespace quadraft::sparql {

// One request asks for the texts of at most so many ids, which about fill a page.
inline constexpr size_t kAskedTextsMax = 16'384;

// What a site knows about the dictionary of its node.
struct SiteDictionary {
  // This must be taken after the site's view. Its incarnation differs from that of all other nodes.
  store::DictionaryVersion version;
  // If this is null, the site cannot take part in a join that exchanges ids.
  std::shared_ptr<TermTranslations> translations;
};

// Returns `view` without the terms that its dictionary has learnt since `version`. The view has no
// quad with such a term, and without them each term has one id for as long as the result is used.
std::shared_ptr<const store::ReadView> WithTermsOf(const store::DictionaryVersion& version,
                                                   std::shared_ptr<const store::ReadView> view);

// Returns a page with the terms of the first `ids`, of which it has at least one.
StatusOr<std::string> TextsOfIds(std::span<const TermId> ids, const store::ReadView& view);

class PageTranslator {
 public:
  // `terms` must search a result of WithTermsOf, as `dataset` sees it. The dictionary, the terms
  // and the table must outlive the object.
  PageTranslator(const SiteDictionary& dictionary, std::string_view dataset, GatheredTerms* terms,
                 StageTable* table, size_t columns);

  // Call this only before Advance, or after it has returned no ids.
  Status AddPage(std::string_view bytes);
  // Returns the next ids whose texts are needed. If there are none, the table has all rows.
  StatusOr<std::vector<TermId>> Advance();
  // Takes the terms of the first ids that Advance has returned. The page may be empty.
  Status AddTexts(std::string_view bytes);

 private:
  // Terms of the sender whose texts are at hand, and which have no id here yet.
  struct Texts {
    void Add(TermId id, std::string_view text);
    std::vector<std::string_view> Views() const;

    std::vector<TermId> ids;
    std::string bytes;
    std::vector<size_t> ends;
  };

  // Replaces the sender's ids by own ones. An id that the cache cannot translate by itself becomes
  // one with the tag kLocal and its number in open_.
  Status Translate(const RowPage& page, std::span<const TermId> ids_of_texts, Batch* batch);
  // Gives ids to terms of open_. Unless they are known to be `absent`, it also caches the results.
  Status Resolve(std::span<const TermId> ids, std::span<const std::string_view> texts, bool absent);

  const SiteDictionary& dictionary_;
  // This is the value of Translation::absent_in for the dictionary as the terms see it.
  const uint64_t state_;
  GatheredTerms* const terms_;
  StageTable* const table_;
  const size_t columns_;
  std::optional<uint64_t> peer_;

  std::vector<Batch> waiting_;
  // These are the sender's ids that the waiting rows need, and their own ids by number.
  Numbering<TermId> open_;
  std::vector<TermId> resolved_;
  // The cache lacks these ids. The first `answered_` have been resolved.
  std::vector<TermId> unknown_;
  size_t answered_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_PAGE_TRANSLATOR_H_
