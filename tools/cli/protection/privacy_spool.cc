#include "tools/cli/protection/privacy_spool.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "core/rdf/syntax.h"

namespace quadraft::cli {

ExportSpool::ExportSpool(std::string folder) : folder_(std::move(folder)) {
  std::error_code error;
  if (folder_.empty()) folder_ = std::filesystem::temp_directory_path(error).string();
}

Status ExportSpool::Failure() const {
  return FailedPrecondition("cannot use a temporary file in ", folder_, ": ", std::strerror(errno),
                            "; --scratch names another folder");
}

Status ExportSpool::Add(const rdf::Quad& quad) {
  auto& file = files_[Fingerprint64(quad.subject.value) % kFiles];
  if (file == nullptr) {
    std::string path = StrCat(folder_, "/quadraft-export-XXXXXX");
    const int descriptor = mkstemp(path.data());
    if (descriptor < 0 || unlink(path.c_str()) != 0) return Failure();
    file.reset(fdopen(descriptor, "w+"));
    if (file == nullptr) return Failure();
  }
  std::string line;
  rdf::AppendNQuad(&line, quad);
  return std::fwrite(line.data(), 1, line.size(), file.get()) == line.size() ? OkStatus()
                                                                             : Failure();
}

Status ExportSpool::ReadBack(const std::function<void(const rdf::Quad&)>& take) {
  // A full disk shows before the first quad is passed on.
  for (const auto& file : files_) {
    if (file != nullptr && std::fflush(file.get()) != 0) return Failure();
  }
  for (auto& file : files_) {
    if (file == nullptr) continue;
    std::string text(static_cast<size_t>(std::max<off_t>(ftello(file.get()), 0)), '\0');
    std::rewind(file.get());
    if (text.empty() || std::fread(text.data(), 1, text.size(), file.get()) != text.size())
      return Failure();
    file.reset();
    std::vector<rdf::Quad> quads;
    const std::unique_ptr<rdf::Reader> reader = rdf::NewReader(rdf::Syntax::kNQuads, {});
    reader->OnQuad([&quads](rdf::Quad&& quad) {
      quads.push_back(std::move(quad));
      return OkStatus();
    });
    QR_RETURN_IF_ERROR(reader->Feed(text));
    QR_RETURN_IF_ERROR(reader->Finish());
    std::ranges::sort(quads);
    quads.erase(std::unique(quads.begin(), quads.end()), quads.end());
    for (const rdf::Quad& quad : quads) take(quad);
  }
  return OkStatus();
}

}  // namespace quadraft::cli
