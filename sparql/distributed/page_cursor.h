// Follows the pages that a consumer fetches from one site's output (step_output.h).
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_PAGE_CURSOR_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_PAGE_CURSOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "sparql/distributed/join_protocol.h"
#include "sparql/distributed/page_translator.h"

namespace quadraft::sparql {

struct PageCursor {
  // Takes the answer to `request`, and advances. Returns DataLoss if the site sends fewer or more
  // rows than it has announced.
  Status Take(std::string_view answer) {
    QR_RETURN_IF_ERROR(request.ids.empty() ? TakePages(answer) : translator->AddTexts(answer));
    if (translator != nullptr) {
      QR_ASSIGN_OR_RETURN(request.ids, translator->Advance());
    }
    return OkStatus();
  }
  bool ended() const { return source.rows == 0 && request.ids.empty(); }

  // Its rows are those that have yet to come.
  StepInput::Source source;
  PagesRequest request;
  std::function<Status(std::string_view)> add_page;
  // If this is set, it takes the pages instead, and the cursor fetches the texts that it needs.
  std::shared_ptr<PageTranslator> translator;

 private:
  Status TakePages(std::string_view pages) {
    bool sound = !pages.empty() || ended();
    for (std::string_view page; sound && !pages.empty(); ++request.first_page) {
      sound = GetLengthPrefixed(&pages, &page);
      FieldReader in(page);
      source.rows -= in.Number(source.rows);
      sound = sound && in.ok();
      if (sound)
        QR_RETURN_IF_ERROR(translator != nullptr ? translator->AddPage(page) : add_page(page));
    }
    if (sound) return OkStatus();
    return DataLoss("node ", source.node, " has not sent the rows that it announced for a join");
  }
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_PAGE_CURSOR_H_
