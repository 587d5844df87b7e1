// quadraft-pkcs11 wraps and unwraps one key with an AES key that stays inside a PKCS#11 token.
//
//   quadraft-pkcs11 MODULE TOKEN SERIAL KEY wrap|unwrap
//
// The first line of the input is the PIN, and the second is the text to wrap or unwrap. The PIN and
// SERIAL may be empty. A wrapping is the IV, the ciphertext and the tag of CKM_AES_GCM, in
// hexadecimal. The exit codes are those of the provider `command:` (docs/key-providers.md), and
// EX_NOUSER if the token refuses the PIN.
//
// This is a program of its own because modules link OpenSSL, whose symbols clash with those of
// BoringSSL. For the same reason it uses none of the project's libraries.
#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
#include <sys/prctl.h>
#include <sysexits.h>

#include <cstdio>
#include <iostream>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadraft::pkcs11 {
namespace {

constexpr size_t kIvBytes = 12, kTagBytes = 16;
constexpr size_t kLineBytesMax = 16384;
constexpr std::string_view kHexDigits = "0123456789abcdef";

// A step's result. Its code is zero, or else the program's exit code.
struct Outcome {
  int code = 0;
  std::string message;
  bool failed() const { return code != 0; }
};

// A failure is transient unless it is known to come from the configuration. A wrong PIN must never
// count as transient, because a token locks itself after a few. It therefore has a code of its
// own.
Outcome Check(const std::string& call, CK_RV result) {
  if (result == CKR_OK) return {};
  char number[32];
  std::snprintf(number, sizeof(number), " returns 0x%lx", static_cast<unsigned long>(result));
  switch (result) {
    case CKR_PIN_INCORRECT:
    case CKR_PIN_INVALID:
    case CKR_PIN_LEN_RANGE:
    case CKR_PIN_EXPIRED:
    case CKR_PIN_LOCKED:
    case CKR_USER_PIN_NOT_INITIALIZED:
    case CKR_USER_NOT_LOGGED_IN:
      return {EX_NOUSER, "the token refuses the PIN: " + call + number};
    case CKR_MECHANISM_INVALID:
    case CKR_MECHANISM_PARAM_INVALID:
    case CKR_KEY_FUNCTION_NOT_PERMITTED:
    case CKR_KEY_TYPE_INCONSISTENT:
    case CKR_KEY_SIZE_RANGE:
      return {EX_CONFIG, "the key cannot be used with CKM_AES_GCM: " + call + number};
    default:
      return {EX_TEMPFAIL, call + number};
  }
}

CK_BYTE* Bytes(std::string& text) { return reinterpret_cast<CK_BYTE*>(text.data()); }

// The texts of a token are padded with blanks.
template <size_t kSize>
std::string_view Unpadded(const CK_UTF8CHAR (&field)[kSize]) {
  const std::string_view text(reinterpret_cast<const char*>(field), kSize);
  return text.substr(0, text.find_last_not_of(std::string_view(" \0", 2)) + 1);
}

class Token {
 public:
  Token() = default;
  Token(const Token&) = delete;
  Token& operator=(const Token&) = delete;
  ~Token() {
    if (is_initialized_) module_->C_Finalize(nullptr);
  }

  Outcome Load(const std::string& path) {
    void* const library = dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
    if (library == nullptr)
      return {EX_CONFIG, std::string("the module cannot be loaded: ") + dlerror()};
    const auto list = reinterpret_cast<CK_C_GetFunctionList>(dlsym(library, "C_GetFunctionList"));
    if (list == nullptr || list(&module_) != CKR_OK || module_ == nullptr)
      return {EX_CONFIG, path + " is not a PKCS#11 module"};
    CK_C_INITIALIZE_ARGS arguments = {};
    arguments.flags = CKF_OS_LOCKING_OK;
    Outcome initialized = Check("C_Initialize", module_->C_Initialize(&arguments));
    is_initialized_ = !initialized.failed();
    return initialized;
  }

  Outcome LogIn(const std::string& label, const std::string& serial, std::string pin) {
    CK_ULONG count = 0;
    Outcome done = Check("C_GetSlotList", module_->C_GetSlotList(CK_TRUE, nullptr, &count));
    if (done.failed()) return done;
    std::vector<CK_SLOT_ID> slots(count), matches;
    done = Check("C_GetSlotList", module_->C_GetSlotList(CK_TRUE, slots.data(), &count));
    if (done.failed()) return done;
    slots.resize(count);
    for (const CK_SLOT_ID slot : slots) {
      CK_TOKEN_INFO info = {};
      if (module_->C_GetTokenInfo(slot, &info) == CKR_OK && Unpadded(info.label) == label &&
          (serial.empty() || Unpadded(info.serialNumber) == serial))
        matches.push_back(slot);
    }
    // A token that is unplugged or unreachable looks the same as a mistyped label.
    if (matches.empty()) return {EX_TEMPFAIL, "no token with the label " + label + " is present"};
    if (matches.size() > 1)
      return {EX_CONFIG, "several tokens have the label " + label + "; choose one with serial="};
    // A write-protected token has only read-only sessions, and AWS CloudHSM has none of those.
    for (const CK_FLAGS access : {CK_FLAGS{0}, CK_FLAGS{CKF_RW_SESSION}}) {
      done = Check("C_OpenSession", module_->C_OpenSession(matches[0], CKF_SERIAL_SESSION | access,
                                                           nullptr, nullptr, &session_));
      if (!done.failed()) break;
    }
    if (done.failed() || pin.empty()) return done;
    const CK_RV result = module_->C_Login(session_, CKU_USER, Bytes(pin), pin.size());
    return Check("C_Login", result == CKR_USER_ALREADY_LOGGED_IN ? CKR_OK : result);
  }

  Outcome FindKey(std::string label) {
    CK_OBJECT_CLASS kind = CKO_SECRET_KEY;
    CK_ATTRIBUTE wanted[] = {{CKA_CLASS, &kind, sizeof(kind)},
                             {CKA_LABEL, label.data(), label.size()}};
    Outcome done =
        Check("C_FindObjectsInit", module_->C_FindObjectsInit(session_, wanted, std::size(wanted)));
    if (done.failed()) return done;
    CK_OBJECT_HANDLE found[2] = {};
    CK_ULONG count = 0;
    done =
        Check("C_FindObjects", module_->C_FindObjects(session_, found, std::size(found), &count));
    module_->C_FindObjectsFinal(session_);
    if (done.failed()) return done;
    if (count == 0)
      return {EX_CONFIG, "the token has no secret key " + label + ", or shows it only with a PIN"};
    if (count > 1) return {EX_CONFIG, "the token has several secret keys named " + label};
    key_ = found[0];
    return {};
  }

  Outcome Wrap(std::string plain, std::string* wrapped) {
    std::string iv(kIvBytes, '\0'), sealed(plain.size() + kTagBytes, '\0');
    Outcome done =
        Check("C_GenerateRandom", module_->C_GenerateRandom(session_, Bytes(iv), iv.size()));
    if (done.failed()) return done;
    CK_GCM_PARAMS parameters = Parameters(iv);
    CK_MECHANISM mechanism = {CKM_AES_GCM, &parameters, sizeof(parameters)};
    done = Check("C_EncryptInit", module_->C_EncryptInit(session_, &mechanism, key_));
    if (done.failed()) return done;
    CK_ULONG size = sealed.size();
    done = Check("C_Encrypt",
                 module_->C_Encrypt(session_, Bytes(plain), plain.size(), Bytes(sealed), &size));
    if (done.failed()) return done;
    // The IV is read only now, because a token may have replaced it with its own.
    for (const unsigned char byte : iv + sealed.substr(0, size))
      *wrapped += {kHexDigits[byte >> 4], kHexDigits[byte & 15]};
    return {};
  }

  Outcome Unwrap(std::string_view wrapped, std::string* plain) {
    if (wrapped.size() % 2 != 0 || wrapped.size() < 2 * (kIvBytes + kTagBytes) ||
        wrapped.find_first_not_of(kHexDigits) != std::string_view::npos)
      return {EX_NOPERM, "the input is not a wrapping of this program"};
    std::string sealed;
    for (size_t i = 0; i < wrapped.size(); i += 2)
      sealed +=
          static_cast<char>(kHexDigits.find(wrapped[i]) << 4 | kHexDigits.find(wrapped[i + 1]));
    std::string iv = sealed.substr(0, kIvBytes);
    sealed.erase(0, kIvBytes);
    CK_GCM_PARAMS parameters = Parameters(iv);
    CK_MECHANISM mechanism = {CKM_AES_GCM, &parameters, sizeof(parameters)};
    Outcome done = Check("C_DecryptInit", module_->C_DecryptInit(session_, &mechanism, key_));
    if (done.failed()) return done;
    plain->resize(sealed.size());
    CK_ULONG size = plain->size();
    const CK_RV result =
        module_->C_Decrypt(session_, Bytes(sealed), sealed.size(), Bytes(*plain), &size);
    done = Check("C_Decrypt", result);
    // Tokens disagree on the code for a tag that does not match. SoftHSM's is CKR_GENERAL_ERROR.
    constexpr CK_RV kAeadDecryptFailed = 0x42;
    if (result == CKR_GENERAL_ERROR || result == CKR_ENCRYPTED_DATA_INVALID ||
        result == CKR_SIGNATURE_INVALID || result == kAeadDecryptFailed)
      done.code = EX_NOPERM;
    plain->resize(done.failed() ? 0 : size);
    return done;
  }

 private:
  static CK_GCM_PARAMS Parameters(std::string& iv) {
    CK_GCM_PARAMS parameters = {};
    parameters.pIv = Bytes(iv);
    parameters.ulIvLen = iv.size();
    parameters.ulIvBits = 8 * iv.size();
    parameters.ulTagBits = 8 * kTagBytes;
    return parameters;
  }

  CK_FUNCTION_LIST* module_ = nullptr;
  bool is_initialized_ = false;
  CK_SESSION_HANDLE session_ = 0;
  CK_OBJECT_HANDLE key_ = 0;
};

bool ReadLine(std::string* line) {
  std::vector<char> buffer(kLineBytesMax + 1);
  if (!std::cin.getline(buffer.data(), static_cast<std::streamsize>(buffer.size()))) return false;
  *line = buffer.data();
  return true;
}

Outcome Run(const std::vector<std::string>& arguments) {
  std::string pin, input, output;
  if (arguments.size() != 5 || (arguments[4] != "wrap" && arguments[4] != "unwrap") ||
      !ReadLine(&pin) || !ReadLine(&input)) {
    return {EX_CONFIG,
            "usage: quadraft-pkcs11 MODULE TOKEN SERIAL KEY wrap|unwrap, with a PIN and a text as "
            "two lines of input; quadraft runs this program for the provider pkcs11:"};
  }
  Token token;
  Outcome done = token.Load(arguments[0]);
  if (!done.failed()) done = token.LogIn(arguments[1], arguments[2], std::move(pin));
  if (!done.failed()) done = token.FindKey(arguments[3]);
  if (done.failed()) return done;
  done = arguments[4] == "wrap" ? token.Wrap(input, &output) : token.Unwrap(input, &output);
  if (!done.failed() && !(std::cout << output << std::endl))
    return {EX_TEMPFAIL, "the answer cannot be written"};
  return done;
}

}  // namespace
}  // namespace quadraft::pkcs11

int main(int argc, char** argv) {
  // A module that crashes must not leave the PIN or a key in a core file.
  prctl(PR_SET_DUMPABLE, 0);
  const auto outcome = quadraft::pkcs11::Run({argv + 1, argv + argc});
  if (outcome.failed()) std::cerr << outcome.message << "\n";
  return outcome.code;
}
