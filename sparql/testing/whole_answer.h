// Runs a query to its end.
//
//   QR_ASSIGN_OR_RETURN(std::string text, WholeAnswer(StartQuery(std::move(query), view, ...)));
//
// This header needs only the engine's interface, so a test may link the engine or its twin.
#ifndef QUADRAFT_SPARQL_TESTING_WHOLE_ANSWER_H_
#define QUADRAFT_SPARQL_TESTING_WHOLE_ANSWER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "core/base/status.h"
#include "sparql/engine.h"

namespace quadraft::sparql {

// Returns all pieces of the answer, or the first error, including that of `running` itself.
inline StatusOr<std::string> WholeAnswer(StatusOr<std::unique_ptr<RunningQuery>> running,
                                         size_t piece_bytes) {
  QR_RETURN_IF_ERROR(running.status());
  std::string text;
  while (!(*running)->done()) {
    QR_ASSIGN_OR_RETURN(const std::string piece, (*running)->NextPiece(piece_bytes));
    text += piece;
  }
  return text;
}

inline StatusOr<std::string> WholeAnswer(StatusOr<std::unique_ptr<RunningQuery>> running) {
  return WholeAnswer(std::move(running), 1u << 16);
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_TESTING_WHOLE_ANSWER_H_
