using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace Orleans.Doozer.SystemTests.Released;

/// <summary>The public API of an assembly: all public types except those in <c>engine.txt</c>.</summary>
internal static class PublicTypes
{
    private static readonly string[] Rules = [.. File.ReadLines(Path.Combine(Folder, "engine.txt")).Where(line => !line.StartsWith('#'))];

    /// <summary>Gets the folder with the recorded releases.</summary>
    public static string Folder => Path.Combine(Programs.Root, "tests/System/Released");

    /// <summary>Copies an assembly and makes the engine's types non-public, which excludes them from the comparison.</summary>
    public static byte[] Strip(string assembly)
    {
        var bytes = File.ReadAllBytes(assembly);
        using var file = new PEReader(new MemoryStream([.. bytes]));
        var reader = file.GetMetadataReader();
        var table = file.PEHeaders.MetadataStartOffset + reader.GetTableMetadataOffset(TableIndex.TypeDef);
        foreach (var handle in reader.TypeDefinitions.Where(handle => IsPublic(reader, handle) && IsEngine(NameOf(reader, handle))))
        {
            // A row begins with the type's attributes, whose lowest bits are its visibility.
            bytes[table + ((MetadataTokens.GetRowNumber(handle) - 1) * reader.GetTableRowSize(TableIndex.TypeDef))] &= unchecked((byte)~TypeAttributes.VisibilityMask);
        }

        return bytes;
    }

    /// <summary>Lists the default argument values and constants, which are compiled into callers.</summary>
    public static IEnumerable<string> ReadDefaults(string assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly));
        var reader = file.GetMetadataReader();
        foreach (var handle in reader.TypeDefinitions.Where(handle => IsPublic(reader, handle) && !IsEngine(NameOf(reader, handle))))
        {
            var (name, type) = (NameOf(reader, handle), reader.GetTypeDefinition(handle));
            foreach (var field in type.GetFields().Select(reader.GetFieldDefinition).Where(field => IsSeen((MethodAttributes)field.Attributes) && !field.GetDefaultValue().IsNil))
            {
                // Message texts may be reworded.
                if (ReadValue(reader, field.GetDefaultValue()) is var value && !value.Contains(' ', StringComparison.Ordinal))
                {
                    yield return $"{name}.{reader.GetString(field.Name)} = {value}";
                }
            }

            foreach (var method in type.GetMethods().Select(reader.GetMethodDefinition).Where(method => IsSeen(method.Attributes)))
            {
                var parameters = method.GetParameters().Select(reader.GetParameter).Where(parameter => parameter.SequenceNumber > 0).ToList();
                var call = $"{name}.{reader.GetString(method.Name)}({string.Join(", ", parameters.Select(parameter => reader.GetString(parameter.Name)))})";
                foreach (var parameter in parameters.Where(parameter => parameter.Attributes.HasFlag(ParameterAttributes.Optional)))
                {
                    yield return $"{call}: {reader.GetString(parameter.Name)} = {ReadValue(reader, parameter.GetDefaultValue())}";
                }
            }
        }
    }

    private static string ReadValue(MetadataReader reader, ConstantHandle handle)
    {
        if (handle.IsNil)
        {
            return "default";
        }

        var constant = reader.GetConstant(handle);
        return FormattableString.Invariant($"{reader.GetBlobReader(constant.Value).ReadConstant(constant.TypeCode) ?? "null"}").ReplaceLineEndings("\\n");
    }

    private static string NameOf(MetadataReader reader, TypeDefinitionHandle handle)
    {
        var type = reader.GetTypeDefinition(handle);
        return $"{reader.GetString(type.Namespace)}.{reader.GetString(type.Name)}";
    }

    private static bool IsPublic(MetadataReader reader, TypeDefinitionHandle handle) =>
        (reader.GetTypeDefinition(handle).Attributes & TypeAttributes.VisibilityMask) == TypeAttributes.Public;

    private static bool IsSeen(MethodAttributes attributes) =>
        (attributes & MethodAttributes.MemberAccessMask) is MethodAttributes.Public or MethodAttributes.Family or MethodAttributes.FamORAssem;

    /// <summary>Determines whether <c>engine.txt</c> excludes a top-level type from the supported API.</summary>
    public static bool IsEngine(string type) =>
        Array.Exists(Rules, rule => rule.EndsWith('.') ? type.StartsWith(rule, StringComparison.Ordinal) : type == rule) && !Rules.Contains($"!{type}");
}
