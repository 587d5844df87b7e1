#include "tools/cli/common/login.h"

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/auth/grants.h"
#include "core/rdf/dataset_graph.h"
#include "tools/cli/common/kept_login.h"

namespace quadraft::cli {
namespace {

std::string Environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string& StatedPurpose() {
  static auto* const kPurpose = new std::string(Environment("QUADRAFT_PURPOSE"));
  return *kPurpose;
}

std::string& DatasetOfRequests() {
  static auto* const kDataset = new std::string();
  return *kDataset;
}

}  // namespace

void SelectDataset(const std::string& name) {
  DatasetOfRequests() = name == rdf::kFirstDataset ? std::string() : name;
}

const std::string& SelectedDataset() { return DatasetOfRequests(); }

void StatePurpose(const std::string& purpose) { StatedPurpose() = purpose; }

StatusOr<std::string> ReadSecret(const std::string& path) {
  std::ifstream file;
  if (path != "-") file.open(path);
  std::istream& in = path == "-" ? std::cin : file;
  std::string line;
  if (!std::getline(in, line) && line.empty())
    return InvalidArgument(path,
                           " cannot be read, or has no first line: the secret is expected there");
  if (line.ends_with('\r')) line.pop_back();
  if (line.empty())
    return InvalidArgument("the first line of ", path, " is empty: the secret is expected there");
  return line;
}

StatusOr<std::string> ReadSecrets(const std::string& path) {
  std::ifstream file(path);
  std::string text;
  // Unlike an iterator over the file, read() throws nothing when the path names a folder.
  char piece[4096];
  while (file.read(piece, sizeof(piece)).gcount() > 0) {
    text.append(piece, file.gcount());
    if (text.size() > kSecretsBytesMax)
      return InvalidArgument(path, " is longer than ", kSecretsBytesMax, " bytes");
  }
  if (!file.is_open() || file.bad()) return InvalidArgument(path, " cannot be read");
  return text;
}

StatusOr<http::Headers> LoginHeaders() {
  if (!StatedPurpose().empty()) QR_RETURN_IF_ERROR(auth::CheckPurpose(StatedPurpose()));
  const std::string token = Environment("QUADRAFT_TOKEN"), user = Environment("QUADRAFT_USER");
  const std::string password_file = Environment("QUADRAFT_PASSWORD_FILE");
  if (!token.empty()) return http::Headers{{"authorization", StrCat("Bearer ", token)}};
  // Half of it logs nobody in; where that is asked for, the refusal says what is missing.
  if (user.empty() || password_file.empty()) return http::Headers();
  QR_ASSIGN_OR_RETURN(const std::string password, ReadSecret(password_file));
  return http::Headers{
      {"authorization", StrCat("Basic ", absl::Base64Escape(StrCat(user, ":", password)))}};
}

http::ClientOptions ClientOptionsWithLogin(std::string_view endpoint) {
  static const http::Headers* const kHeaders =
      new http::Headers(LoginHeaders().value_or(http::Headers()));
  http::Headers headers = *kHeaders;
  const std::string token = headers.empty() ? KeptTokenFor(endpoint) : std::string();
  if (!token.empty()) headers.emplace_back("authorization", StrCat("Bearer ", token));
  if (!StatedPurpose().empty()) headers.emplace_back(auth::kPurposeHeader, StatedPurpose());
  if (!SelectedDataset().empty()) headers.emplace_back(auth::kDatasetHeader, SelectedDataset());
  return {.headers = std::move(headers)};
}

}  // namespace quadraft::cli
