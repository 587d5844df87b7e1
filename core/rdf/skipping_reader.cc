#include "core/rdf/skipping_reader.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/rdf/reader_base.h"

namespace quadraft::rdf {
namespace {

class SkippingReader : public Reader {
 public:
  SkippingReader(Syntax syntax, const ReaderOptions& options,
                 std::function<void(const std::string&)> on_bad)
      : syntax_(syntax), options_(options), on_bad_(std::move(on_bad)) {}

  void OnQuad(QuadHandler handler) override { handler_ = std::move(handler); }

  Status Feed(std::string_view bytes) override {
    if (finished_) return FailedPrecondition("rdf reader: fed after Finish");
    while (status_.ok() && !bytes.empty()) {
      const size_t end = bytes.find_first_of("\r\n");
      line_.append(bytes.substr(0, end));
      if (line_.size() > kStatementBytesMax)
        status_ = ResourceExhausted("line ", number_, ": a line of more than 64 MiB");
      if (!status_.ok() || end == std::string_view::npos) break;
      const char mark = bytes[end];
      bytes.remove_prefix(end + 1);
      const bool second_half = mark == '\n' && after_cr_ && line_.empty();  // Of CR LF.
      after_cr_ = mark == '\r';
      if (!second_half) status_ = ReadLine();
    }
    return status_;
  }

  Status Finish() override {
    if (finished_) return FailedPrecondition("rdf reader: finished twice");
    finished_ = true;
    if (status_.ok() && !line_.empty()) status_ = ReadLine();
    return status_;
  }

 private:
  Status ReadLine() {
    if (!reader_) {
      reader_ = NewReader(syntax_, options_);
      reader_->OnQuad([this](Quad&& quad) {
        handler_status_ = handler_ ? handler_(std::move(quad)) : OkStatus();
        return handler_status_;
      });
    }
    line_.push_back('\n');
    Status read = reader_->Feed(line_);
    line_.clear();
    ++number_;
    if (read.ok()) return read;
    if (!handler_status_.ok()) return handler_status_;
    reader_.reset();  // Its errors are final.
    // It counted its own lines; what follows the first comma is as true here.
    const std::string what = Message(read);
    on_bad_(StrCat("line ", number_ - 1, what.substr(std::min(what.find(','), what.size()))));
    return OkStatus();
  }

  const Syntax syntax_;
  const ReaderOptions options_;
  const std::function<void(const std::string&)> on_bad_;
  QuadHandler handler_;
  std::unique_ptr<Reader> reader_;  // None at the start, and behind a bad line.
  std::string line_;                // As far as it has come.
  uint64_t number_ = 1;             // Of that line.
  bool after_cr_ = false;
  bool finished_ = false;
  Status status_, handler_status_;
};

}  // namespace

std::unique_ptr<Reader> NewSkippingReader(Syntax syntax, const ReaderOptions& options,
                                          std::function<void(const std::string&)> on_bad) {
  QR_CHECK(CanSkipErrors(syntax)) << "errors cannot be skipped in " << MediaType(syntax);
  if (!HasLines(syntax))
    return NewSkippingTurtleReader(syntax == Syntax::kTriG, options, std::move(on_bad));
  return std::make_unique<SkippingReader>(syntax, options, std::move(on_bad));
}

}  // namespace quadraft::rdf
