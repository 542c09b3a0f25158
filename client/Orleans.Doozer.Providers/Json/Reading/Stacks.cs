using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Creates stacks from their stored items, which start with the top. Json.NET pushes that one first.</summary>
internal static class Stacks
{
    private static readonly Type[] Definitions = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>)];

    /// <summary>Returns the function that creates a stack from a list, or null if the type is no such stack.</summary>
    public static Func<object, object>? FindCreator(Type type)
    {
        for (var level = type; level is not null; level = level.BaseType)
        {
            if (level.IsGenericType && Definitions.Contains(level.GetGenericTypeDefinition()))
            {
                var factory = typeof(Factory<>).MakeGenericType(level.GenericTypeArguments);
                return ((IFactory)Activator.CreateInstance(factory)!).FindCreator(type);
            }
        }

        return null;
    }

    private interface IFactory
    {
        Func<object, object>? FindCreator(Type type);
    }

    private sealed class Factory<T> : IFactory
    {
        public Func<object, object>? FindCreator(Type type)
        {
            if (type == typeof(ImmutableStack<T>))
            {
                return items => ImmutableStack.CreateRange(FromBottom(items));
            }

            if (type.GetConstructor([typeof(IEnumerable<T>)]) is not { } constructor)
            {
                return null;
            }

            var invoker = ConstructorInvoker.Create(constructor);
            return items => invoker.Invoke(FromBottom(items));
        }

        private static IEnumerable<T> FromBottom(object items) => ((IEnumerable<T>)items).Reverse();
    }
}
