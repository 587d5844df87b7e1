// Finds the ids of hundreds of terms together, which is several times faster than one by one. A
// worker may do the search itself, while the event loop goes on adding and flushing terms.
//
//   TermSearch search(writer);                     // On the loop.
//   for (bytes : terms) search.Add(bytes);         // On any one thread,
//   if (search.may_leave_loop()) search.Run();     // and this is optional.
//   QR_RETURN_IF_ERROR(search.Complete());         // On the loop, in one turn with IdAt.
//   QR_ASSIGN_OR_RETURN(TermId id, search.IdAt(0, /*adds=*/true));
#ifndef QUADRAFT_STORE_DICTIONARY_TERM_SEARCH_H_
#define QUADRAFT_STORE_DICTIONARY_TERM_SEARCH_H_

#include <memory>
#include <string_view>
#include <vector>

#include "store/dictionary/dictionary_writer.h"

namespace quadraft::store {

class TermSearch {
 public:
  // `writer` outlives the search.
  explicit TermSearch(DictionaryWriter& writer);

  // Returns false if a sweep is removing terms, which could take one that a worker has found. A
  // later sweep waits until the search is destroyed.
  bool may_leave_loop() const { return may_leave_loop_; }

  // `bytes` outlive the search, and encode a term that is not inline.
  void Add(std::string_view bytes);
  Status Run();
  Status Complete();
  // Returns the id of the term that was added as `number`. An unknown one gets a new id if `adds`
  // is true, and otherwise the result is kNoTerm.
  StatusOr<TermId> IdAt(size_t number, bool adds);

 private:
  DictionaryWriter& writer_;
  const std::shared_ptr<const Dictionary> dictionary_;
  const bool may_leave_loop_;
  // Run finds all terms before this sequence number.
  const uint64_t known_end_;
  bool ran_ = false;
  std::vector<SoughtTerm> terms_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_DICTIONARY_TERM_SEARCH_H_
