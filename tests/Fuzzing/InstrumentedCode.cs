using System.Reflection;
using System.Runtime.Loader;
using SharpFuzz;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Loads copies of the product's assemblies instrumented by SharpFuzz. The files on disk are not modified.</summary>
internal sealed class InstrumentedCode : AssemblyLoadContext
{
    private const string Product = "Orleans.Doozer.";
    private static readonly AssemblyName Self = typeof(InstrumentedCode).Assembly.GetName();

    /// <summary>Finds a static method of this program in the instrumented context.</summary>
    public TDelegate Find<TDelegate>(Type type, string method)
        where TDelegate : Delegate =>
        LoadFromAssemblyName(Self).GetType(type.FullName!, throwOnError: true)!.GetMethod(method)!.CreateDelegate<TDelegate>();

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (assemblyName.Name?.StartsWith(Product, StringComparison.Ordinal) != true)
        {
            return null;
        }

        var copy = Path.GetTempFileName();
        try
        {
            File.Copy(Path.Combine(AppContext.BaseDirectory, assemblyName.Name + ".dll"), copy, overwrite: true);
            if (assemblyName.Name != Self.Name)
            {
                // An input may cause this load, and its thread's allocations count toward the input's limit.
                var instrumenting = new Thread(() => Fuzzer.Instrument(copy, static _ => true, Options.Value));
                instrumenting.Start();
                instrumenting.Join();
            }

            return LoadFromStream(new MemoryStream(File.ReadAllBytes(copy)));
        }
        finally
        {
            File.Delete(copy);
        }
    }
}
