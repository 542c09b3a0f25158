using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace Orleans.Doozer.Viewer.Pages;

/// <summary>Serves the web UI's embedded files. Each has a content hash as its ETag, so a browser revalidates on every load and
/// downloads only changed files.</summary>
internal sealed class EmbeddedFiles
{
    private const string Folder = "wwwroot/";
    private const string Page = "index.html";
    private const string ApiReference = "http-api.md";
    private readonly Dictionary<string, EmbeddedFile> _files = new(StringComparer.Ordinal);

    public EmbeddedFiles()
    {
        var assembly = typeof(EmbeddedFiles).Assembly;
        var types = new FileExtensionContentTypeProvider();
        foreach (var name in assembly.GetManifestResourceNames().Where(
            name => name == ApiReference || name.StartsWith(Folder, StringComparison.Ordinal)))
        {
            using var stream = assembly.GetManifestResourceStream(name)!;
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            var type = types.TryGetContentType(name, out var known) ? known : "application/octet-stream";
            if (name == ApiReference)
            {
                type = "text/plain";
            }

            var isText = type.StartsWith("text/", StringComparison.Ordinal) || type.EndsWith("json", StringComparison.Ordinal);
            var tag = new EntityTagHeaderValue($"\"{Convert.ToHexString(SHA256.HashData(bytes), 0, 12)}\"");
            _files.Add(
                name == ApiReference ? name : name[Folder.Length..], new(bytes, isText ? type + "; charset=utf-8" : type, tag));
        }
    }

    /// <summary>Gets the response for index.html.</summary>
    public IResult Index => Answer(_files[Page]);

    /// <summary>Gets the response for the API reference, http-api.md.</summary>
    public IResult Api => Answer(_files[ApiReference]);

    /// <summary>Returns the response for a file, given its path relative to wwwroot.</summary>
    /// <exception cref="ViewerException">The file does not exist.</exception>
    public IResult Get(string name) => name != ApiReference && _files.TryGetValue(name, out var file)
        ? Answer(file)
        : throw ViewerException.NotFound("this page does not exist");

    private static FileContentHttpResult Answer(EmbeddedFile file) =>
        TypedResults.Bytes(file.Bytes, file.Type, entityTag: file.Tag);

    private sealed record EmbeddedFile(byte[] Bytes, string Type, EntityTagHeaderValue Tag);
}
